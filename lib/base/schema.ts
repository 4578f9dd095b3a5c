/**
 * Defines the type parameter that describes an app's names and values. It exists only for the
 * compiler, and checks nothing at run time.
 */

/**
 * The names of an app's counters and sets, and the values of its registers by name. A kind that is
 * left out takes any name.
 *
 *     type App = { counter: `votes/${string}`; register: { motd: string; [name: `ideas/${string}`]: Idea } }
 */
export type Schema = { counter?: string; set?: string; register?: object }

/** The names of counters or sets. */
export type NameIn<S extends Schema, Kind extends 'counter' | 'set'> = S extends Record<Kind, infer Name extends string> ? Name
  : string

export type RegistersIn<S> = S extends { register: infer Registers } ? Registers : unknown

/** The names of registers; `never` if the schema has no registers. */
export type RegisterName<S> = keyof RegistersIn<S> & string

/** `unknown` if the schema has no registers, so that any typed store passes for an untyped one. */
export type RegisterValue<S, Name> = S extends { register: infer Registers } ? Registers[Name & keyof Registers] : unknown

/** `T` if the schema has no registers, and else `never`. It selects the signatures without types. */
export type IfUntyped<S, T> = S extends { register: object } ? never : T

/** The opposite of `IfUntyped`. */
export type IfTyped<S, T> = S extends { register: object } ? T : never

/** The names of the registers under a prefix; all names of registers if none fits. */
export type NameUnder<S, Prefix extends string> = [KeysUnder<RegisterName<S>, Prefix>] extends [never] ? RegisterName<S>
  : KeysUnder<RegisterName<S>, Prefix> & string

/** The values of the registers under a prefix. */
export type ValueUnder<S, Prefix extends string> = RegisterValue<S, NameUnder<S, Prefix>>

export type KeysUnder<Key, Prefix extends string> = Key extends `${Prefix}${string}` ? Key
  : `${Prefix}_` extends Key ? Key
  : never

/** No arguments if `T` is a schema, and an impossible one for anything else, such as a bus's events. */
export type OnlySchema<T> = [T] extends [never] ? [never]
  : T extends Record<keyof T, readonly unknown[]> ? [never]
  : T extends Schema ? []
  : [never]

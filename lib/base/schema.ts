/**
 * Defines the type parameter that describes an app's names and values. It exists only for the
 * compiler, and checks nothing at run time.
 */

/**
 * Tells TypeScript your app's names and values, as in `createStore<App>(…)`: the names of counters
 * and sets, and the value of each register. A data type that you leave out takes any name. Nothing
 * is checked at run time.
 *
 *     type App = { counter: `votes/${string}`; register: { motd: string; [name: `ideas/${string}`]: Idea } }
 */
export type Schema = { counter?: string; set?: string; register?: object }

/** The names that the schema `S` allows for counters or for sets; any string if it lists none. */
export type NameIn<S extends Schema, Kind extends 'counter' | 'set'> = S extends Record<Kind, infer Name extends string> ? Name
  : string

/** The registers of the schema `S`, as an object type from names to values. */
export type RegistersIn<S> = S extends { register: infer Registers } ? Registers : unknown

/** The names that the schema `S` allows for registers; `never` if it has no registers. */
export type RegisterName<S> = keyof RegistersIn<S> & string

// Because of `unknown`, any typed store passes for an untyped one.
/** The type of the register `Name` in the schema `S`; `unknown` if the schema has no registers. */
export type RegisterValue<S, Name> = S extends { register: infer Registers } ? Registers[Name & keyof Registers] : unknown

/**
 * `T` if the schema `S` has no registers, and otherwise `never`. It selects a method's overload.
 */
export type IfUntyped<S, T> = S extends { register: object } ? never : T

/** `T` if the schema `S` has registers, and otherwise `never`. It selects a method's overload. */
export type IfTyped<S, T> = S extends { register: object } ? T : never

/** The schema's register names that start with `Prefix`; all its register names if none does. */
export type NameUnder<S, Prefix extends string> = [KeysUnder<RegisterName<S>, Prefix>] extends [never] ? RegisterName<S>
  : KeysUnder<RegisterName<S>, Prefix> & string

/** The value types of the schema's registers whose names start with `Prefix`. */
export type ValueUnder<S, Prefix extends string> = RegisterValue<S, NameUnder<S, Prefix>>

/** The members of the union `Key` that can start with `Prefix`. */
export type KeysUnder<Key, Prefix extends string> = Key extends `${Prefix}${string}` ? Key
  : `${Prefix}_` extends Key ? Key
  : never

/** No arguments if `T` is a schema, and an impossible one for anything else, such as a bus's events. */
export type OnlySchema<T> = [T] extends [never] ? [never]
  : T extends Record<keyof T, readonly unknown[]> ? [never]
  : T extends Schema ? []
  : [never]

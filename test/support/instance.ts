/**
 * Makes an object behave like an instance of a user's class with private fields.
 */

/** The result has no members of its own, and its methods throw unless they are called on it. */
export function asInstance<Inner extends object>(inner: Inner): Inner {
  const methods = new Map<unknown, unknown>()
  const methodOf = (name: string | symbol, member: (...args: unknown[]) => unknown) =>
    function(this: unknown, ...args: unknown[]): unknown {
      if (this !== instance) throw new TypeError(`${String(name)} was not called on its object`)
      return member.apply(inner, args)
    }
  const prototype = new Proxy(
    {},
    {
      has: (_, name) => name in inner,
      set: (_, name, value) => Reflect.set(inner, name, value),
      get(_, name) {
        const member: unknown = Reflect.get(inner, name)
        if (typeof member !== 'function') return member
        if (!methods.has(member)) methods.set(member, methodOf(name, member as () => unknown))
        return methods.get(member)
      }
    }
  )
  const instance = Object.create(prototype) as Inner
  return instance
}

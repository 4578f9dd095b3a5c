/**
 * Public API of `pull-gossip/kinds`: the optional kinds. It also has registers and sets, for stores
 * of `pull-gossip/browser`.
 */
export { budget } from '../host/store/handles/budget.js'
export type { Budget, BudgetValue, SpendOptions } from '../host/store/handles/budget.js'
export { distinct } from '../host/store/handles/distinct.js'
export type { Distinct } from '../host/store/handles/distinct.js'
export { expiringCounter, expiringRegister } from '../host/store/handles/expiring.js'
export type { ExpiringCounter, ExpiringRegister, TtlOptions } from '../host/store/handles/expiring.js'
export type { Register, RegisterOptions } from '../host/store/handles/register.js'
export { register } from '../host/store/handles/skewed-registers.js'
export { set } from '../host/store/handles/set.js'
export type { Elements } from '../host/store/handles/set.js'
export { slidingWindow } from '../host/store/handles/window.js'
export type { SlidingWindow, WindowOptions } from '../host/store/handles/window.js'
export type { StoreKind } from '../host/store/added-kinds.js'

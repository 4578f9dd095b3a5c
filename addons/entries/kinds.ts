/**
 * Public API of `pull-gossip/kinds`: the optional kinds. It also has registers and sets, for stores
 * of `pull-gossip/browser`.
 */
export { budget } from '../kinds/budget/budget.js'
export type { Budget, BudgetValue, SpendOptions } from '../kinds/budget/budget.js'
export { distinct } from '../kinds/distinct/distinct.js'
export type { Distinct } from '../kinds/distinct/distinct.js'
export { expiringCounter, expiringRegister } from '../kinds/expiring/expiring.js'
export type { ExpiringCounter, ExpiringRegister, TtlOptions } from '../kinds/expiring/expiring.js'
export type { Register, RegisterOptions } from '../../lib/host/store/handles/register.js'
export { register } from '../../lib/host/store/repairs/skewed-registers.js'
export { set } from '../../lib/host/store/handles/set.js'
export type { Elements } from '../../lib/host/store/handles/set.js'
export { slidingWindow } from '../kinds/window/window.js'
export type { SlidingWindow, WindowOptions } from '../kinds/window/window.js'
export type { StoreKind } from '../../lib/host/store/added-kinds.js'

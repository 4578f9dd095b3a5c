/**
 * Public API of `pull-gossip/kinds`: the optional kinds. It also has registers and sets, for stores
 * of `pull-gossip/browser`.
 */
export { budget } from '../../lib/host/store/handles/budget.js'
export type { Budget, BudgetValue, SpendOptions } from '../../lib/host/store/handles/budget.js'
export { distinct } from '../../lib/host/store/handles/distinct.js'
export type { Distinct } from '../../lib/host/store/handles/distinct.js'
export { expiringCounter, expiringRegister } from '../../lib/host/store/handles/expiring.js'
export type { ExpiringCounter, ExpiringRegister, TtlOptions } from '../../lib/host/store/handles/expiring.js'
export type { Register, RegisterOptions } from '../../lib/host/store/handles/register.js'
export { register } from '../../lib/host/store/handles/skewed-registers.js'
export { set } from '../../lib/host/store/handles/set.js'
export type { Elements } from '../../lib/host/store/handles/set.js'
export { slidingWindow } from '../../lib/host/store/handles/window.js'
export type { SlidingWindow, WindowOptions } from '../../lib/host/store/handles/window.js'
export type { StoreKind } from '../../lib/host/store/added-kinds.js'

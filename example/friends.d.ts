/**
 * What the servers of example/friends define when they bundle its page.
 */
declare const FIRST_FRIEND: string | null
declare const MEMBERS_MAX: number

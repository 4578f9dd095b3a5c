/**
 * Defines the limits of the program. The limits of the store and its links are in lib/base/limits.ts.
 */

/** Bytes of a request body. Enough for a batch of `count`, and far above the largest register. */
export const requestBytesMax = 1 << 20

/**
 * Nesting depth of a request body. Far above what a value may have, and still safe for recursion.
 */
export const requestDepthMax = 1_000

/** How long a request may take to arrive. */
export const requestMs = 10_000

/**
 * Keep-alive timeout. Proxies mostly use a minute. With a shorter timeout than theirs, a connection
 * could close while a write is in flight.
 */
export const idleMs = 75_000

/** Open connections of the HTTP server. WebSockets count against the limits of the node instead. */
export const connectionsMax = 256

/** Open event streams. Each takes a few kilobytes of kernel memory, and has no queue. */
export const watchersMax = 64

/**
 * News items (events other than changes) kept for `/events`. A slow reader gets the number of items
 * that it missed.
 */
export const newsMax = 64

/**
 * Bus events kept for the readers of `/bus`; the oldest are dropped first. A burst of a megabyte
 * can arrive before even a fast reader gets its turn.
 */
export const heardMax = 50_000

/** Total characters of the JSON of these bus events. */
export const heardCharsMax = 8 << 20

/** Characters of a name pattern. Matching costs pattern length × name length in the worst case. */
export const patternMax = 256

/** Arguments of one event. More would hardly fit into an event, or into a function call. */
export const argsMax = 10_000

/**
 * How long the answer to an emit waits for slow hosts. This slows a client that emits in a loop.
 */
export const drainMs = 2_000

/** Longest wait for acknowledgements from all hosts. It is below the timeout of commands. */
export const settleMsMax = 20_000

/** Changes that a stream reads before it yields to the event loop. */
export const sliceChanges = 500

/** Time between two updates of the page. */
export const viewMs = 250

/** Time between two updates of the page while nothing changes. */
export const idleViewMs = 1_000

/** Number of recent changes in one view. */
export const tailMax = 20

/** Peers in one view, those in doubt first. The same limit applies to other hosts. */
export const hostsMax = 200

/** Names in one answer. */
export const rowsMax = 500

/** Characters of a value that a list of names shows. */
export const shownMax = 120

/** Searches whose results are kept up to date, so that scrolling through them is fast. */
export const searchesMax = 8

/** Heartbeat interval of an event stream. Heartbeats reveal dead connections. */
export const heartbeatMs = 15_000

/** How long a command waits for a heartbeat. A host that is only slow sends two in this time. */
export const unheardMs = 3 * heartbeatMs

/** Names and increments in one batch of `count`. */
export const batchNamesMax = 5_000

/** Bytes of one input line of `count`. The rest of a longer line is discarded. */
export const lineBytesMax = 1 << 20

/** Rows in which `count` looks for a table's header. A title, a date or notes may precede it. */
export const titleRowsMax = 20

/**
 * Rotated files that `count` checks for late lines. A program that keeps an old file open notices
 * the rotation within minutes.
 */
export const olderFilesMax = 4

/**
 * Files in the position of one log. At 200 bytes each, they fit into a register. A log reaches this
 * limit only if it rotates that often while `count` is not running.
 */
export const markedFilesMax = 40

/** How long `count` waits for a truncated log to grow again. Editors and rsync rewrite files. */
export const patienceMs = 2_000

/** Refused lines that an import reports individually. */
export const refusedLinesMax = 20

/** How long a command waits for a starting host. A start takes one to three seconds. */
export const startMs = 5_000

/**
 * How long a partly printed list of names waits for its host to restart. A supervisor restarts the
 * host within seconds, and the host then reads its journal.
 */
export const restartMs = 30_000

/**
 * How long a write with `--once` waits for its host to restart. systemd waits two seconds, and the
 * host then reads its journal.
 */
export const repeatMs = 10_000

/** Retry interval of a command that waits for its host. */
export const startAgainMs = 50

/** How often a host checks that its Unix sockets still exist. */
export const socketMs = 5_000

/** How often a host checks that it can still open files. */
export const filesMs = 1_000

/** How often a host checks whether its certificate and key files were replaced. */
export const renewalMs = 60_000

/** The interval between two checks of the follow file, or of the tickets file. */
export const followFileMs = 1_000

/** Tickets in the file of `--tickets`. */
export const ticketsMax = 100_000

/** Rooms that have series of their own in `/metrics`: the full ones, and then the largest. */
export const roomSeriesMax = 100

/** How often a host looks for departed authors. */
export const departedReviewMs = 60_000

/** How long an author must be absent to count as departed. Restarts take far less. */
export const departedMs = 3_600_000

/** Bytes of departed authors from which the log warns: about 10,000 counters. */
export const departedBytesMin = 4_000_000

/** How long before a certificate expires the daily warnings start. */
export const expiryMs = 14 * 86_400_000

/** Log lines that may wait for a slow reader. */
export const logLinesMax = 1_000

/** Retry interval for waiting log lines. */
export const logAgainMs = 500

/** How long a stopping host waits for the reader of its log. */
export const logEndMs = 1_000

/** Hosts and addresses for which the log remembers the last reason of a failure. */
export const reasonsMax = 1_000

/** Pending connections that a stopping host still accepts: Node's default listen backlog. */
export const waitingMax = 511

/** How long a stopping host waits for requests in flight on open connections. */
export const lastRequestsMs = 100

/** How long a stopped host waits for its last answers to be sent. They are short and complete. */
export const lastAnswersMs = 250

/**
 * How long commands wait for values until a new host has met its peers. Its first dial may come
 * before the peers listen.
 */
export const meetMs = 3_000

/**
 * How long coherence must stay unchanged before it is logged. This hides links that fail instantly.
 */
export const steadyMs = 250

/** Minimum time between two log lines about lost events. */
export const lossMs = 600_000

/** Budgets that one command reclaims at the same time. */
export const reclaimsMax = 8

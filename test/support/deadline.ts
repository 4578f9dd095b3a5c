/** How long a test waits for what must come. This ends tests that fail, and no others: a busy machine can be ten times slower. */
export const deadlineMs = 90_000

/**
 * Lets a page's copies of data give way to its journals, with which they share the site's quota.
 */

/** Each function deletes some copies that the page can fetch again. A journal calls them when the quota refuses a write. */
export const expendable = /* @__PURE__ */ new Set<() => Promise<unknown>>()

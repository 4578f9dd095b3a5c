/**
 * Configures the site's search. VitePress sends each function to the browser as text, so a function
 * cannot use anything outside its own body.
 */
export const miniSearch = {
  options: {
    /** Drops filler words, and cuts endings, so that "how do I delete" finds "Deletion". */
    processTerm: (term) => {
      const word = term.toLowerCase()
      if (/^(an?|and|are|can|do|does|for|how|i|in|is|it|my|of|or|the|to|what|with)$/.test(word)) return null
      return word.replace(/(...)ies$/, '$1y').replace(/(..[^s])s$/, '$1').replace(/(.{4})(ing|ion|ed|e)$/, '$1')
    }
  },
  searchOptions: {
    /** Allows a typo only in longer words. Otherwise "text" finds "test", and "mock" finds "lock". */
    fuzzy: (term) => term.length > 5 ? 0.2 : false,
    /** Ranks the guides above the protocol and the changelog, which mention nearly every word. */
    boostDocument: (id) => /\/(protocol|CHANGELOG)\.html/.test(id) ? 0.4 : 1
  }
}

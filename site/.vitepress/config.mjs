/**
 * Builds the manual as a site with search. The README's list of parts is the sidebar.
 */
import { readFileSync } from 'node:fs'
import { miniSearch } from './search.mjs'

const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8')
const sidebar = [...readme.matchAll(/^(\d\. )\*\*(.*):\*\*\n((?: {3}.*\n)+)/gm)].map(([, number, title, links], i) => ({
  text: number + title,
  collapsed: i > 0,
  items: [...links.matchAll(/\[(.*?)\]\((.*?)\.md\)/g)].map(([, text, path]) => ({ text, link: `/${path}` }))
}))

/** Makes a heading's anchor as GitHub does, so that each link works in both places. */
function slugify(heading) {
  return heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-')
}

/** Leads links to the README to the site's first page. */
function linkReadme(markdown) {
  const { normalizeLink } = markdown
  markdown.normalizeLink = (url) => normalizeLink(url.replace(/^(\.\.\/)?README\.md/, '/index.md'))
}

/** Fits more of a table on a phone's screen. */
const narrowTables =
  '@media (max-width: 480px) { .vp-doc table :is(td, th) { padding: 6px; font-size: 13px; line-height: 20px } }'

// oxlint-disable-next-line no-restricted-exports -- VitePress reads only a default export.
export default {
  title: 'pull-gossip',
  description: 'A replicated store for Node and browsers, over a duplex pull-stream',
  srcDir: 'pages',
  head: [['link', { rel: 'icon', href: 'data:,' }], ['style', {}, narrowTables]],
  ignoreDeadLinks: 'localhostLinks',
  // Without `attrs`, braces in the text stay text.
  markdown: { anchor: { slugify }, attrs: { disable: true }, config: linkReadme },
  themeConfig: {
    search: { provider: 'local', options: { detailedView: true, miniSearch } },
    outline: [2, 3],
    nav: [{ text: 'Troubleshooting', link: '/docs/explain' }, { text: 'Changelog', link: '/CHANGELOG' }],
    sidebar
  }
}

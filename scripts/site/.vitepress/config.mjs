/**
 * Builds the manual as a site with search. The manual's table of contents is the sidebar.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path/posix'
import { miniSearch } from './search.mjs'

const contents = readFileSync(new URL('../../../docs/README.md', import.meta.url), 'utf8')
const sidebar = contents.split(/^## /m).slice(1).map((section, i) => ({
  text: section.slice(0, section.indexOf('\n')),
  collapsed: i > 0,
  items: [...section.matchAll(/^(?:-|\d+\.) \[(.*?)\]\((.*?)\.md\)/gm)].map(([, text, path]) => ({
    text,
    link: join('/docs', path)
  }))
}))

/** Makes a heading's anchor as GitHub does, so that each link works in both places. */
function slugify(heading) {
  return heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-')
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
  markdown: { anchor: { slugify }, attrs: { disable: true } },
  themeConfig: {
    search: { provider: 'local', options: { detailedView: true, miniSearch } },
    outline: [2, 3],
    nav: [
      { text: 'Guide', link: '/docs/guide/tcp' },
      { text: 'Troubleshooting', link: '/docs/operations/troubleshooting' },
      { text: 'Upgrading', link: '/CHANGELOG#upgrading' }
    ],
    sidebar
  }
}

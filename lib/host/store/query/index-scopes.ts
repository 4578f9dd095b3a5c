/**
 * Decides which prefixes the index covers. Such a prefix is a *scope*.
 *
 * A prefix that is read becomes a scope. Each new scope costs a scan of all names. So once several
 * scopes lie in one folder, such as `rooms/`, that folder becomes a scope too.
 */
import { isServerName, serverPrefix } from '../../../protocol/log/server-names.js'

/** With this many scopes in one folder, the folder is indexed. */
const siblingsMax = 4

/** With this many scopes, all names are indexed. Each new name is compared with every scope. */
const scopesMax = 64

/** With this many scans under way, a prefix waits for a wider scan, if there is one. */
const scansMax = 8

export class IndexScopes {
  #ready: string[] = []
  #scanned: string[] = []

  /** Whether all names with that prefix are in the index. */
  isReady(prefix: string): boolean {
    return covers(this.#ready, prefix)
  }

  /** Whether a name belongs into the index. */
  has(text: string): boolean {
    return covers(this.#ready, text) || covers(this.#scanned, text)
  }

  /** Returns the new scopes for a prefix that is not ready. Scan for each, and then call `end`. */
  begin(prefix: string): string[] {
    const scanned = this.#scanned
    if (scanned.includes(prefix) || (scanned.length >= scansMax && covers(scanned, prefix))) return []
    const all = [...this.#ready, ...scanned, prefix]
    const folder = folderOf(prefix)
    const isCrowded = all.filter((scope) => scope.startsWith(folder)).length >= siblingsMax
    const wider = all.length > scopesMax ? '' : isCrowded ? folder : prefix
    const added = wider === prefix || covers(scanned, wider) ? [prefix] : [prefix, wider]
    scanned.push(...added)
    return added
  }

  /** Notes that a scan has ended. Unless it `isWhole`, its scope is forgotten. */
  end(scope: string, isWhole: boolean): void {
    this.#scanned = this.#scanned.filter((one) => one !== scope)
    if (isWhole && !this.isReady(scope)) this.#ready = [...this.#ready.filter((one) => !one.startsWith(scope)), scope]
  }
}

function covers(scopes: readonly string[], text: string): boolean {
  for (const scope of scopes) if (text.startsWith(scope)) return true
  return false
}

/** The prefix up to its first `/` or `:`, apart from that of `_server/`. */
function folderOf(prefix: string): string {
  const start = isServerName(prefix) ? serverPrefix.length : 0
  const end = prefix.slice(start).search(/[/:]/)
  return end < 0 ? prefix : prefix.slice(0, start + end + 1)
}

/**
 * Loads Node's slow built-in modules on first use. Few hosts need them.
 *
 * An `import` of `node:http` also loads WebSocket support. That takes as long as
 * starting Node (https://github.com/nodejs/node/issues/57649). `getBuiltinModule` loads only HTTP.
 */

export const http = (): typeof import('node:http') => process.getBuiltinModule('node:http')
export const https = (): typeof import('node:https') => process.getBuiltinModule('node:https')
export const tls = (): typeof import('node:tls') => process.getBuiltinModule('node:tls')
export const crypto = (): typeof import('node:crypto') => process.getBuiltinModule('node:crypto')

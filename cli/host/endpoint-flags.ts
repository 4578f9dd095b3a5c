/**
 * Derives the endpoints of `pull-gossip host` from its flags: Unix sockets and HTTP.
 */
import { dirname } from 'node:path'
import { exceeds } from '../../lib/base/utf8.js'
import { isLoopback } from '../../lib/transport/ip.js'
import { headerName, httpAddress, pageOrigin } from './http-address.js'
import { switchOf } from '../common/environment.js'
import { exits, Failure } from '../common/exit-codes.js'
import { makeFolder, socketPaths } from '../common/socket-folders.js'
import type { Readers } from '../http/access-guard.js'
import { pathBytesMax } from './unix-socket.js'
import { tokenOf } from '../common/token.js'

export type EndpointFlags = {
  host: string
  http?: string
  httpWrite?: boolean
  httpToken?: string
  httpName?: string[]
  httpOrigin?: string[]
  httpClients?: boolean
  socket: string | boolean
  allowAnyone?: boolean
  identityFile?: string
  keyFile?: string
  tickets?: string
  listen?: string[]
  connect?: string[]
}

/** The endpoints to open: paths of Unix sockets, and the HTTP server. */
export type Endpoints = {
  socket: readonly string[] | null
  http: {
    address: string
    port: number
    write: boolean
    token?: string | undefined
    names: readonly string[]
    origins?: readonly string[]
    readers?: Readers
    /** Whether anybody may open a session without the token, because the session checks them. */
    checksPeers?: boolean
    /** Whether clients may connect although the network has a key. */
    clients?: boolean | undefined
  } | null
}

/**
 * Returns the endpoints that the flags ask for.
 *
 * @throws Failure if flags contradict each other, or if writes need a token that is missing.
 */
export function endpointsOf(flags: EndpointFlags): Endpoints {
  const { socket, host, http, httpWrite = false, httpToken: token, httpName = [], httpOrigin = [], httpClients } = flags
  const httpToken = tokenOf(token, '--http-token')
  const paths = socketsFor(host, socket)
  if ((httpOrigin.length > 0 || httpClients === true) && (http === undefined || !httpWrite)) {
    const flag = httpOrigin.length > 0 ? '--http-origin' : '--http-clients'
    throw new Failure(`${flag} means nothing without --http and --http-write.`, exits.usage)
  }
  if (http === undefined) {
    if (httpWrite || httpToken !== undefined) {
      throw new Failure('--http-write and --http-token mean nothing without --http.', exits.usage)
    }
    return { socket: paths, http: null }
  }
  if (httpToken === '') throw new Failure('--http-token is empty, so it would protect nothing.', exits.usage)
  const { address, port } = httpAddress(http)
  if (httpWrite && httpToken === undefined) checkTokenlessWrites(address, flags)
  return {
    socket: paths,
    http: {
      address,
      port,
      write: httpWrite,
      token: httpToken,
      names: [...httpName, ...httpName.map(headerName)],
      origins: httpOrigin.map(pageOrigin),
      ...privacyOf(flags),
      clients: httpClients
    }
  }
}

/** @throws Failure if `--http-write` without a token would let other machines write, or would have no effect. */
function checkTokenlessWrites(address: string, flags: EndpointFlags): void {
  if (!isLoopback(address))
    throw new Failure(
      `any client that reaches ${address} could write; use --http-token, or serve HTTP on the loopback.`,
      exits.usage
    )
  const { readers, checksPeers } = privacyOf(flags)
  if (readers !== 'nobody' || checksPeers) return
  const flag = flags.httpClients === true ? '--http-clients' : '--http-write'
  throw new Failure(`${flag} needs --http-token, because this host serves its values only to requests with a token.`, exits.usage)
}

/**
 * A host that has any guard, or a public name, serves its values only with a token, because nothing shows for sure
 * that a request comes from this machine. But anybody may read a signed pub whose peers need no key and no
 * certificate, and a pub of groups serves no values. A client cannot prove a key.
 */
function privacyOf(flags: EndpointFlags): { readers: Readers; checksPeers: boolean } {
  const { allowAnyone, keyFile, identityFile, tickets, httpWrite, httpClients, httpName = [] } = flags
  const isSignedPub = identityFile !== undefined && keyFile === undefined && !usesCertificates(flags)
  const isOpen = tickets !== undefined || allowAnyone === true || (isSignedPub && httpWrite !== true)
  const needsToken = (keyFile ?? identityFile) !== undefined || usesCertificates(flags) || httpName.length > 0
  return {
    readers: isOpen ? 'everybody' : needsToken ? 'nobody' : 'local',
    checksPeers: isSignedPub || (keyFile !== undefined && httpClients !== true)
  }
}

export function usesCertificates({ listen = [], connect = [] }: EndpointFlags): boolean {
  return [...listen, ...connect].some((one) => /(^|\|)\s*tls:/i.test(one))
}

/** Returns the socket paths: the given one, or one in each folder that commands search. */
function socketsFor(host: string, said: string | boolean): string[] | null {
  const [isOn, path] = typeof said === 'string' ? [switchOf(said), said] : [said, '']
  if (isOn === false) return null
  if (isOn === null) return [path]
  // A long TMPDIR must not prevent the start.
  const [own = '', ...others] = socketPaths(host).filter((path) => !exceeds(path, pathBytesMax))
  const why = makeFolder(dirname(own))
  // A missing session folder or a read-only disk does not prevent the start. An unsafe folder does.
  if (why === 'is open to other users' || why === 'is no folder') {
    throw new Failure(`${dirname(own)} ${why}, so no socket is made there; use --socket PATH, or --no-socket.`)
  }
  return [...(why === null ? [own] : []), ...others.filter((other) => makeFolder(dirname(other)) === null)]
}

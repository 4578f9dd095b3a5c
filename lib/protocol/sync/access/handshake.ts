/**
 * Proves that both ends know the network's key, before any other message is sent or accepted.
 *
 * Each hello carries a nonce. A proof is an HMAC of both hellos, with the prover's hello first. So
 * a proof cannot be replayed in another session, in another network, or against its sender. The key
 * itself is never sent.
 *
 * Later messages are not protected. If an attacker could alter them, the stream needs TLS
 * (spec/access.md, "The network key").
 */
import { keyOnlyHere, noProof, wrongKey } from '../../../base/connection-failures.js'
import { encoder } from '../../../base/json.js'
import { hmac, isSameCode } from '../../../base/hmac.js'
import { bytesOf } from '../../../base/utf8.js'
import type { KeyProof, Rekey } from '../../wire/message.js'
import type { Parsed } from '../../wire/parse.js'

/** The content of a hello. */
export type Greeting = Omit<Extract<Parsed, { type: 'hello' }>, 'type'>

/** The key of a network, and the source of nonces. */
export type Lock = {
  /** One key, or two during a key rotation. A peer needs only one of them. */
  keys: readonly Uint8Array[]
  /** Returns 128 random bits in hexadecimal digits, new at each call. */
  nonce(): string
}

/** The prefix of each proof's input, so that no other use of the key yields a valid proof. */
const purpose = 'pull-gossip key 1'

const failures = { keyOnlyHere, noProof, wrongKey }

/** The public members of `Handshake`, so that the proof of a signed host can take its place. */
export type SessionHandshake = Pick<Handshake, keyof Handshake>

export class Handshake {
  /** How a handshake can fail. The session takes these from here, so that only hosts with a key load them. */
  readonly failures = failures
  readonly nonce = this.lock.nonce()
  /** The hello of this host and that of the peer; each is null until it exists. */
  ours: Greeting | null = null
  theirs: Greeting | null = null
  /** Whether this host has sent its proof. Only the hello is sent before it. */
  proved = false
  /** The peer's codes; null until it has sent them. */
  private proofs: readonly string[] | null = null
  /** Whether this host has got other keys since it has sent its last codes. */
  private hasNewKeys = false

  constructor(private lock: Lock) {}

  setOurs(hello: Greeting): void {
    this.ours = hello
  }

  setTheirs(hello: Greeting): void {
    this.theirs = hello
  }

  /** Returns the message with one proof for each key; null until both hellos are known. */
  prove(): KeyProof | null {
    const { ours, theirs } = this
    if (ours === null || theirs === null) return null
    this.proved = true
    return { proof: this.codes(ours, theirs) }
  }

  /** Whether the peer knows one of the keys. Compares all codes, to prevent timing attacks. */
  accepts(proofs: readonly string[]): boolean {
    const { ours, theirs } = this
    if (ours === null || theirs === null) return false
    this.proofs = proofs
    const codes = this.codes(theirs, ours)
    const matches = codes.flatMap((code) => proofs.map((proof) => isSameCode(proof, code)))
    return matches.includes(true)
  }

  /** Takes the keys of `next`, if the host still has any. Returns false if the peer has proved only others. */
  rekey(next: Handshake | null): boolean {
    this.lock = next?.lock ?? this.lock
    this.hasNewKeys = this.proved
    return this.proofs === null || this.accepts(this.proofs)
  }

  /** Returns the proof of new keys once, so that the peer keeps the session when it withdraws the old key. */
  proveAgain(): Rekey | null {
    const { ours, theirs } = this
    if (!this.hasNewKeys || ours === null || theirs === null) return null
    this.hasNewKeys = false
    return { rekey: this.codes(ours, theirs) }
  }

  private codes(prover: Greeting, verifier: Greeting): string[] {
    const bytes = encoder.encode(inputOf(purpose, prover, verifier))
    return this.lock.keys.map((key) => hmac(key, bytes))
  }
}

/** The text that a proof covers. */
export function inputOf(use: string, prover: Greeting, verifier: Greeting): string {
  return written([use, ...fieldsOf(prover), ...fieldsOf(verifier)])
}

function fieldsOf({ version, host, life, net, digest, features, nonce }: Greeting): string[] {
  return [String(version), host, life, net ?? '', digest, written([...features]), nonce ?? '']
}

/** Encodes fields as netstrings, so that their boundaries are unambiguous. */
function written(fields: readonly string[]): string {
  return fields.map((field) => `${bytesOf(field)}:${field},`).join('')
}

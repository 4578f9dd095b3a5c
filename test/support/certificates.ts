/**
 * Creates certificates for tests, with the commands from docs/addons/transports.md.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { lack } from './lack.js'
import { scratchFolder } from './scratch.js'

const page = readFileSync(new URL('../../docs/addons/transports.md', import.meta.url), 'utf8')
const [, commands = ''] = /^```sh\n(openssl req .*?)^```$/ms.exec(page) ?? []

// The `openssl` of macOS is LibreSSL, which has other defaults.
export const skip = lack(runs('sh', '-c', 'openssl version | grep ^OpenSSL') ? null : 'there is no shell with OpenSSL')

function runs(command: string, ...args: string[]): boolean {
  try {
    execFileSync(command, args, { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

type Files = { cert: Buffer; key: Buffer; ca: Buffer }

type Issue = { days?: number; address?: string; extension?: string; signer?: string; subject?: string }

/** A certificate authority. Its files are removed when the tests finish. */
export class Authority {
  readonly folder = scratchFolder()
  private made = false

  /**
   * Issues the certificate of a host. `address` is its IP address, as web sites need it.
   * `signer` names an intermediate authority that was issued before.
   */
  of(host: string, { days = 365, address, extension, signer = 'ca', subject = `/CN=${host}` }: Issue = {}): Files {
    const [ofAuthority = '', ofHost = ''] = commands.split(/(?<=ca\.pem\n)/)
    if (!this.made) this.run(ofAuthority)
    this.made = true
    const extensions = address === undefined ? extension : `subjectAltName=IP:${address}`
    if (extensions !== undefined) writeFileSync(join(this.folder, 'names'), extensions)
    const options = `-days ${days}${extensions === undefined ? '' : ' -extfile names'}`
    this.run(
      ofHost.replace('/CN=alpha', subject).replaceAll('alpha', host).replaceAll(' ca.', ` ${signer}.`).replace(
        '-days 365',
        options
      )
    )
    return { cert: this.read(`${host}.pem`), key: this.read(`${host}.key`), ca: this.read(`${signer}.pem`) }
  }

  private run(text: string): void {
    // The shell of Git for Windows would take `/CN=alpha` for a path.
    execFileSync('sh', ['-euc', text], { cwd: this.folder, env: { ...process.env, MSYS2_ARG_CONV_EXCL: '*' }, stdio: 'pipe' })
  }

  private read(name: string): Buffer {
    return readFileSync(join(this.folder, name))
  }
}

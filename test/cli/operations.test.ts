/**
 * Checks the units, images and manifests of docs/operations/deployment.md with their own tools, and against
 * the program.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { dirname, join } from 'node:path'
import test from 'tape'
import { checkEnvironment } from '../../cli/common/environment.js'
import { scratchFolder } from '../support/scratch.js'
import { programOf } from '../../cli/program.js'
import { hosted, program } from '../support/built.js'
import { noContainer, uid } from '../support/fleet.js'
import { lack } from '../support/lack.js'
import { lacks } from '../support/processes.js'
import { filesOf, pubOf } from './groups/pubs.js'

const page = readFileSync(new URL('../../docs/operations/deployment.md', import.meta.url), 'utf8')
const blockOf = (language: string): string => new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(page)?.[1] ?? ''

/** Variables as the program takes them, and the flags of `host` on a command line. */
function isTaken(env: NodeJS.ProcessEnv, flags: readonly string[] = []): boolean {
  checkEnvironment(programOf(), env)
  const known = programOf().commands.find((command) => command.name() === 'host')?.options ?? []
  return flags.every((flag) => known.some(({ long }) => long === flag)) &&
    Object.keys(env).every((name) => known.some(({ envVar }) => envVar === name))
}

test('systemd accepts the unit of the docs, and the program accepts its settings', (t) => {
  const unit = blockOf('ini')
  const env = Object.fromEntries([...unit.matchAll(/^Environment=(\w+)=(.*)$/gm)].map(([, name = '', value]) => [name, value]))
  t.ok(Object.keys(env).length > 2 && isTaken(env, [...unit.matchAll(/--[a-z-]+/g)].map(([flag]) => flag)))
  const missing = lacks(['systemd-analyze', '--version'])
  if (missing !== null) {
    t.skip(missing)
    return t.end()
  }
  const file = join(scratchFolder(), 'pull-gossip.service')
  // The program is not installed here, and the user does not exist.
  writeFileSync(file, unit.replace('/usr/local/bin/pull-gossip', program).replace('User=pull-gossip', 'User=root'))
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', file], { encoding: 'utf8' })
  const ours = stderr.split('\n').filter((line) => line.includes('pull-gossip.service'))
  t.deepEqual([status, ours], [0, []], stderr)
  t.end()
})

/**
 * A shell script that grants a host what the unit grants, in namespaces of its own, and runs a command of its user beside it: `$1` is Node, `$2` the
 * program's folder. The tests may lie in /tmp, which the service does not share.
 */
function serviceScript(unit: string, command: string): string {
  const as = `setpriv --reuid ${uid} --regid ${uid} --clear-groups --no-new-privs env -i`
  const env = [...unit.matchAll(/^Environment=(.*)$/gm)].map(([, one]) => `'${one}'`).join(' ')
  const [, flags = ''] = /^ExecStart=\S+ (.*)$/m.exec(unit) ?? []
  return `set -e
    ip link set lo up
    for folder in /run /var/lib; do mount -t tmpfs tmpfs $folder; mkdir -m 700 $folder/pull-gossip; chown ${uid}:${uid} $folder/pull-gossip; done
    cp -r "$2" /run/program
    echo 'a key that nobody can guess' > /run/network.key
    unshare -m sh -c "mount -t tmpfs tmpfs /tmp; mount -o remount,bind,ro /; exec ${as} ${env} '$1' /run/program/pull-gossip.js ${
      flags.replace('${CREDENTIALS_DIRECTORY}', '/run')
    }" >&2 &
    ${as} "$1" /run/program/pull-gossip.js ${command}
    kill $!
    wait $!`
}

test('keeps a journal and is found by commands when it has only the rights of the unit', {
  skip: lack(noContainer ?? lacks(['ip', '-V']))
}, (t) => {
  const script = serviceScript(blockOf('ini'), 'counter incr calls 5')
  const { status, stdout, stderr } = spawnSync('unshare', [
    '-mnpf',
    '--mount-proc',
    '--kill-child',
    'sh',
    '-c',
    script,
    'sh',
    process.execPath,
    dirname(program)
  ], { encoding: 'utf8', timeout: 60_000 })
  t.deepEqual([status, stdout], [0, '5\n'], stderr)
  t.end()
})

test('the Dockerfile uses only existing variables and routes', async (t) => {
  const image = blockOf('dockerfile')
  const [, set = ''] = /^ENV (.*)$/m.exec(image) ?? []
  const env = Object.fromEntries(set.split(' ').map((one) => one.split('=') as [string, string]))
  t.ok(isTaken(env))
  t.deepEqual(image.match(/^[A-Z]+/gm), [
    'FROM',
    'COPY',
    'RUN',
    'USER',
    'VOLUME',
    'EXPOSE',
    'ENV',
    'HEALTHCHECK',
    'ENTRYPOINT',
    'CMD'
  ])
  const check = JSON.parse(/^HEALTHCHECK CMD (.*)$/m.exec(image)?.[1] ?? '') as string[]
  const alpha = await hosted(t, 'alpha', '--http', '0')
  const [, port = ''] = await alpha.says(/its page is http:\S+:(\d+)/)
  const statuses = [port, '1'].map((at) =>
    spawnSync(process.execPath, check.slice(1).map((part) => part.replace('8080', at))).status
  )
  t.deepEqual(statuses, [0, 1], 'a host that runs, and none')
})

test('the manifest is YAML, and its probes, ports and variables are those of the program', (t) => {
  const missing = lacks(['python3', '-c', 'import yaml'])
  if (missing !== null) {
    t.skip(missing)
    return t.end()
  }
  const script = 'import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(sys.stdin))))'
  const [service, set] = JSON.parse(
    spawnSync('python3', ['-c', script], { input: blockOf('yaml'), encoding: 'utf8' }).stdout
  ) as [Service, StatefulSet]
  const { template, serviceName, volumeClaimTemplates } = set.spec
  const { containers: [host], volumes } = template.spec
  t.deepEqual([service.kind, set.kind, serviceName], ['Service', 'StatefulSet', service.metadata.name])
  const ours = host.env.filter(({ name }) => name.startsWith('PULL_GOSSIP_'))
  t.ok(isTaken(Object.fromEntries(ours.map(({ name, value }) => [name, value]))))
  t.deepEqual([host.livenessProbe.httpGet.path, host.readinessProbe.httpGet.path], ['/alive', '/ready'])
  t.deepEqual(
    host.ports.map(({ name, containerPort }) => [name, containerPort]),
    service.spec.ports.map(({ name, port }) => [name, port])
  )
  const mesh = [`tcp://${service.metadata.name}:${service.spec.ports[0]?.port}`, '1', '1']
  const valueOf = (variable: string): string | undefined => host.env.find(({ name }) => name === variable)?.value
  t.deepEqual(
    ['PULL_GOSSIP_CONNECT', 'PULL_GOSSIP_EXPECT_ALL', 'PULL_GOSSIP_LEAVE'].map(valueOf),
    mesh,
    'each host dials the service, expects all, and hands its budgets over when it stops'
  )
  const names = [...volumes, ...volumeClaimTemplates.map(({ metadata }) => metadata)].map(({ name }) => name)
  t.deepEqual(host.volumeMounts.map(({ name }) => name).filter((name) => !names.includes(name)), [])
  t.end()
})

test('answers at the names of the Service in the manifest', async (t) => {
  const manifest = blockOf('yaml').replaceAll('$(NAMESPACE)', 'shop')
  const [, names = ''] = /PULL_GOSSIP_HTTP_NAME\s+value: '(.*)'/.exec(manifest) ?? []
  const alpha = await hosted(t, 'alpha', '--http', '0', '--http-name', names)
  const [, port = ''] = await alpha.says(/its page is http:\S+:(\d+)/)
  const statusAt = (name: string): Promise<number | undefined> => new Promise((resolve) => {
    get(
      { host: '127.0.0.1', port, path: '/metrics', headers: { host: `${name}:8080` } },
      (answer) => resolve(answer.resume().statusCode)
    )
  })
  const asked = ['pull-gossip', 'pull-gossip.shop', 'pull-gossip.shop.svc.cluster.local', 'other']
  t.deepEqual(await Promise.all(asked.map(statusAt)), [200, 200, 200, 421])
})

type Named = { name: string }
type Probe = { httpGet: { path: string } }
type Service = { kind: string; metadata: Named; spec: { ports: (Named & { port: number })[] } }
type StatefulSet = {
  kind: string
  spec: {
    serviceName: string
    volumeClaimTemplates: { metadata: Named }[]
    template: {
      spec: {
        volumes: Named[]
        containers: [
          {
            env: (Named & { value: string })[]
            ports: (Named & { containerPort: number })[]
            volumeMounts: Named[]
            livenessProbe: Probe
            readinessProbe: Probe
          }
        ]
      }
    }
  }
}

test('exports every metric that the docs recommend for alarms', async (t) => {
  const alpha = await hosted(t, 'alpha', '--http', '0')
  const [, url = ''] = await alpha.says(/its page is (\S+)/)
  const { port } = await pubOf(t, filesOf(''))
  const given = await (await fetch(`${url}/metrics`)).text() + await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  const named = [...new Set(page.match(/pull_gossip_\w+/g))]
  t.ok(named.length > 5)
  t.deepEqual(named.filter((name) => !new RegExp(`^# TYPE ${name} `, 'm').test(given)), [])
})

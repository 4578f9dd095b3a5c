/**
 * Tests how commands handle a host that hangs or restarts, and a proxy whose host is down.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import test, { type Test } from 'tape'
import { HostClient } from '../../cli/common/host-client.js'
import { scratchFolder } from '../support/scratch.js'
import { partsOf } from '../../cli/commands/name-pages.js'
import { exits, Failure, messageOf } from '../../cli/common/exit-codes.js'
import { listening, run } from '../support/built.js'
import { ask, post, served } from '../support/requests.js'

/** The address of a server that answers every request in the same way. */
async function answering(t: Test, answer: (response: ServerResponse, path: string) => void): Promise<string> {
  const server = createServer(({ url = '' }, response) => answer(response, url))
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('reports a write as not sent when the TLS handshake fails', async (t) => {
  const plain = (await answering(t, (response) => {
    response.end('{}')
  })).replace('http:', 'https:')
  const { code, err } = await run(['counter', 'incr', 'calls', '--url', plain])
  t.deepEqual([code, err], [4, `pull-gossip: no host answers at ${plain} (the server does not use TLS: use http://).\n`])
})

test("points to --http when --url has the port of the host's --listen", async (t) => {
  const { uri } = await listening(t, 'gossiper')
  for (const [verb, exit] of [['get', exits.unreachable], ['incr', exits.failed]] as const) {
    const { code, err } = await run(['counter', verb, 'calls', '--url', uri.replace('tcp:', 'http:')])
    t.deepEqual([code, /--http.*--listen/.test(err)], [exit, true], err)
  }
})

test('reports an unreachable host when a proxy answers that it is down', async (t) => {
  for (const status of [502, 503, 504]) {
    const url = await answering(t, (response) => {
      response.writeHead(status).end('<html>Bad Gateway</html>')
    })
    const { code, err } = await run(['counter', 'get', 'calls', '--url', url])
    t.deepEqual([code, err.includes(`no host answers behind ${url} (status ${status})`)], [4, true], err)
  }
})

test('says that a write may have been done when a proxy may have passed it on', async (t) => {
  const answers = [[502, '<html>', 1], [504, '<html>', 1], [504, '{"message":"timed out"}', 1], [503, '<html>', 4]] as const
  await Promise.all(answers.map(async ([status, body, exit]) => {
    const url = await answering(t, (response) => void response.writeHead(status).end(body))
    const { code, err } = await run(['counter', 'incr', 'calls', '--url', url])
    t.deepEqual([code, err.includes('may have been done')], [exit, exit === 1], err)
  }))
})

test('reports an unreachable host when the host has no free connection', async (t) => {
  const busy = {
    code: 'refused',
    message: '256 connections wait for an answer here; nothing was changed. Try again in a second.'
  }
  const url = await answering(t, (response) => {
    response.writeHead(503, { 'retry-after': '1' }).end(JSON.stringify(busy))
  })
  for (const command of [['counter', 'incr', 'calls'], ['health']]) {
    const { code, err } = await run([...command, '--url', url])
    t.deepEqual([code, err.includes(busy.message)], [4, true], err)
  }
})

test('sends requests below the path of --url when a proxy serves the host there', async (t) => {
  const asked: string[] = []
  const url = await answering(t, (response, path) => {
    asked.push(path)
    response.end('{"name":"calls","value":5,"coherent":true}')
  })
  for (const path of ['', '/', '/alpha', '/alpha/', '/eu/alpha/?token=x#top'])
    t.equal((await run(['counter', 'get', 'calls', '--url', `${url}${path}`])).out, '5\n')
  t.deepEqual(asked, [
    '/counters/calls',
    '/counters/calls',
    '/alpha/counters/calls',
    '/alpha/counters/calls',
    '/eu/alpha/counters/calls'
  ])
})

test('reports a wrong path in --url, instead of an old or empty host', async (t) => {
  const { port } = await served(t, 'peers')
  const url = `http://127.0.0.1:${port}`
  const commands = [['counter', 'get', 'calls'], ['names'], ['health'], ['stats'], ['peers']]
  for (const path of ['/counters', '/sets/', '/index.html']) {
    for (const command of commands) {
      const { code, out, err } = await run([...command, '--url', `${url}${path}`])
      const said = `pull-gossip: no host answers at the path ${
        path.replace(/\/$/, '')
      } of --url: leave that path out, unless a proxy serves the host there.\n`
      t.deepEqual([code, out, err], [2, '', said], `${command.join(' ')} at ${path}`)
    }
  }
  const proxy = await answering(t, (response, path) => {
    void ask(port, path.replace('/alpha', '')).then(
      ({ status, body }) => response.writeHead(status).end(body),
      () => response.destroy()
    )
  })
  t.equal((await run(['peers', '--url', `${proxy}/alpha`])).out, 'nobody\n', 'a host may be called as a route is')
  t.match((await run(['names', '--kind', 'none', '--url', `${proxy}/alpha`])).err, /^pull-gossip: the host refused: kind/)
})

test('names --require-coherent fails if any part of the list may lack counts', async (t) => {
  const rows = Array.from({ length: 500 }, (_, i) => ({ kind: 'counter', name: `calls/${i}`, value: '1' }))
  const doubts = [{ host: 'beta', why: 'unclaimed', since: 0 }]
  const url = await answering(t, (response, path) => {
    const isFirst = !path.includes('cursor=second')
    response.end(
      JSON.stringify(isFirst ? { rows, next: 'second', coherent: false, doubts } : { rows: [], next: null, coherent: true })
    )
  })
  const { code, err } = await run(['names', '--csv', '--require-coherent', '--url', url])
  t.deepEqual([code, err], [3, 'not coherent: beta unclaimed\n'])
})

test('budget reclaim asks for several budgets at once, because each answer waits for the journal', async (t) => {
  const waiting: ServerResponse[] = []
  const rows = Array.from({ length: 16 }, (_, i) => ({ kind: 'budget', name: `ann/${i}`, value: '0' }))
  const url = await answering(t, (response, path) => {
    if (path.startsWith('/names')) response.end(JSON.stringify({ rows, next: null, coherent: true }))
    // A host whose journal writes once eight wait for it.
    else if (waiting.push(response) === 8) { for (const one of waiting.splice(0)) one.end('{"reclaimed":2,"coherent":true}') }
  })
  const { code, out, err } = await run(['budget', 'reclaim', '--url', url])
  t.deepEqual([code, out, err], [0, '32\n', ''])
})

test('reports an incomplete list when the host stops answering', async (t) => {
  const rows = Array.from({ length: 500 }, (_, i) => ({ kind: 'counter', name: `calls/${i}`, value: '1' }))
  const url = await answering(t, (response, path) => {
    if (path.includes('cursor=second')) response.writeHead(502).end()
    else response.end(JSON.stringify({ rows, next: 'second', coherent: true }))
  })
  const { code, err } = await run(['names', '--csv', '--url', url])
  t.deepEqual(
    [code, err],
    [4, `pull-gossip: no host answers behind ${url} (status 502). The list is not whole: it ends after 500 names.\n`]
  )
})

test('pages by the cursor of the host', async (t) => {
  const rows = Array.from({ length: 500 }, (_, i) => ({ kind: 'counter:halves', name: `days/${i}`, value: '' }))
  const asked: string[] = []
  const url = await answering(t, (response, path) => {
    response.end(JSON.stringify({ rows, coherent: true, next: asked.push(path) === 1 ? 'a+b' : null }))
  })
  const { code, err } = await run(['names', '--url', url])
  t.deepEqual(asked.map((path) => path.replace(/.*limit=500/, '')), ['&cursor=', '&cursor=a%2Bb'])
  t.equal(code, 0, err)
})

test('resumes a list of names after a restart only when the host has a journal', async (t) => {
  const names = Array.from({ length: 1_200 }, (_, i) => `calls/${String(i).padStart(4, '0')}`)
  const journal = scratchFolder()
  for (const [host, ...flags] of [['kept', '--journal', journal], ['forgetful']] as const) {
    const first = await served(t, host, '--http-write', ...flags)
    await post(first.port, '/batch', { counts: names.map((name) => [name, 1]) })
    let port: number | null = first.port
    const restart = async (): Promise<void> => {
      port = null
      first.host.signal('SIGKILL')
      await first.host.end
      port = (await served(t, host, ...flags)).port
    }
    const url = await answering(t, (response, path) => {
      if (/cursor=./.test(path) && port === first.port) void restart()
      if (port === null) response.destroy()
      else void ask(port, path).then(({ status, body }) => response.writeHead(status).end(body), () => response.destroy())
    })
    const { code, out, err } = await run(['names', '--csv', '--url', url])
    const told = out.trimEnd().split('\n').slice(1)
    if (host === 'kept') t.deepEqual([code, err, told], [0, '', names.map((name) => `counter,${name},1`)])
    else
      t.deepEqual([code, told.length, err.replace(/^.*\)\./, '')], [4, 500, ' The list is not whole: it ends after 500 names.\n'])
  }
})

test('retries a read when the host disappears before its first answer', async (t) => {
  let asked = 0
  const url = await answering(t, (response) => {
    asked += 1
    if (asked < 3) response.destroy()
    else response.end('{"rows":[{"kind":"counter","name":"calls","value":"5"}],"next":null,"coherent":true}')
  })
  const { code, out, err } = await run(['names', '--csv', '--url', url])
  t.deepEqual([code, out, err], [0, 'kind,name,value\ncounter,calls,5\n', ''])
})

test('resends a write with --once after a kill when the host has a journal, and otherwise gives advice', async (t) => {
  for (const [host, ...flags] of [['kept', '--journal', scratchFolder()], ['forgetful']] as const) {
    const first = await served(t, host, '--http-write', ...flags)
    let port: number | null = first.port
    const forward = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      if (port === null) return void response.destroy()
      const { method = '', url = '' } = request
      const { status, body } = await ask(port, url, {
        method,
        headers: { 'content-type': 'application/json' },
        body: await text(request)
      })
      if (method === 'GET' || port !== first.port) return void response.writeHead(status).end(body)
      port = null
      response.destroy()
      first.host.signal('SIGKILL')
      await first.host.end
      port = (await served(t, host, '--http-write', ...flags)).port
    }
    const socket = join(scratchFolder(), 'host.sock')
    const server = createServer((request, response) => void forward(request, response).catch(() => response.destroy())).listen(
      socket
    )
    t.teardown(() => server.close())
    const { code, out, err } = await run(['counter', 'incr', 'calls', '3', '--once', 'jobs/17', '--socket', socket])
    if (host === 'kept') t.deepEqual([code, out, err], [0, '3\n', 'this was written before, and was not written again\n'])
    else
      t.deepEqual(
        [code, out, err.replace(/^.*; /, '')],
        [1, '', 'the command may have been done, or be done later. Repeat it with the same --once: it is not done twice.\n']
      )
  }
})

test('waits a bounded time for the host to return and be coherent when a list is interrupted', async (t) => {
  const row = { kind: 'counter', name: 'calls', value: '1' }
  const whole = { rows: Array.from({ length: 500 }, () => row), next: 'second', coherent: true }
  const rows = async (then: (() => object)[], patienceMs: number): Promise<unknown> => {
    const get = async (path: string): Promise<unknown> => {
      if (path === '/stats') return { journal: true }
      return path.includes('cursor=second') ? (then.length > 1 ? then.shift() : then[0])?.() : whole
    }
    const coherent: boolean[] = []
    try {
      for await (const part of partsOf({ get }, new URLSearchParams(), () => {}, patienceMs)) coherent.push(part.coherent)
    } catch (error) {
      return [coherent, messageOf(error)]
    }
    return coherent
  }
  const gone = (): never => {
    throw new Failure('no host answers.', exits.unreachable)
  }
  const alone = (): object => ({ rows: [row], next: null, coherent: false })
  const met = (): object => ({ rows: [row], next: null, coherent: true })
  t.deepEqual(await rows([gone, gone, alone, met], 10_000), [true, true])
  t.deepEqual(await rows([gone, alone], 100), [true, false], 'the list warns of a peer that stays away')
  t.deepEqual(await rows([gone], 100), [[true], 'no host answers. The list is not whole: it ends after 500 names.'])
  t.deepEqual(await rows([alone], 10_000), [true, false], 'a host that was there all the time is not waited for')
})

test('treats a truncated answer as no answer, for reads and for writes', async (t) => {
  const url = await answering(t, (response) => {
    response.writeHead(200, { 'content-length': 100 }).write('{"name":', () => response.destroy())
  })
  const outcomes = await Promise.all([['names'], ['counter', 'incr', 'calls']].map((command) => run([...command, '--url', url])))
  t.deepEqual(outcomes.map(({ code, err }) => [code, err.replace(url, 'URL').replace(/\(.*?\)/, '(why)')]), [
    [4, 'pull-gossip: no host answers at URL (why).\n'],
    [
      1,
      'pull-gossip: the host at URL did not answer (why); the command may have been done, or be done later. Check before you repeat it.\n'
    ]
  ])
})

test('hides a password or token of --url when the host is unreachable', async (t) => {
  const urls = [
    ['http://ann:s3cret@127.0.0.1:1', 'http://***@127.0.0.1:1'],
    ['http://s3cret@127.0.0.1:1/?invitation=s3cret', 'http://***@127.0.0.1:1/?***'],
    ['ftp://ann:s3cret@a', 'ftp://***@a']
  ] as const
  await Promise.all(urls.map(async ([url, shown]) => {
    const { err } = await run(['counter', 'get', 'calls', '--url', url])
    t.deepEqual([err.includes(shown), err.includes('s3cret')], [true, false], err)
  }))
})

test('ends a stream cleanly when it is aborted before the first answer', async (t) => {
  const abort = new AbortController()
  const client = await HostClient.find({ url: await answering(t, () => abort.abort()) })
  for await (const event of client.events('/events', abort.signal)) t.fail(event.event)
  t.pass('nothing is thrown')
})

test('fails a stream when its host hangs', async (t) => {
  const url = await answering(t, (response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('event: change\ndata: 1\n\n')
  })
  const client = await HostClient.find({ url })
  const told: unknown[] = []
  try {
    for await (const { data } of client.events('/events', new AbortController().signal, 100)) told.push(data)
  } catch (error) {
    told.push(String(error))
  }
  t.deepEqual(told, [1, `Error: the host at ${url} is gone (no data arrived for 0.1 s).`])
})

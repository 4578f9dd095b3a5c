/**
 * Tests questions between nodes: each one is answered once, or rejected with a reason.
 */
import test from 'tape'
import { createNode, memory, type GossipNode } from '../../../addons/entries/node.js'
import type { Json } from '../../../index.js'
import type { Limits } from '../../../lib/base/limits.js'
import { Clock, doneIn } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { codeOf } from '../../support/stores.js'
import { listening, memberOf, until } from '../../support/nodes.js'
import type { Test } from 'tape'

async function pair(t: Test, limits: Partial<Limits> = {}): Promise<[GossipNode, GossipNode]> {
  const network = memory()
  const alpha = memberOf(t, network, 'alpha', { limits })
  await listening(alpha)
  const beta = memberOf(t, network, 'beta', { connect: 'memory://alpha', limits })
  await beta.ready()
  return [alpha, beta]
}

test('answers with JSON or a promise, in both directions at once', async (t) => {
  const [alpha, beta] = await pair(t)
  const messages: unknown[] = []
  alpha.on('message', (...args) => messages.push(args))
  alpha.answer((packet, host) => [host, packet])
  beta.answer(async (packet) => {
    await new Promise((resolve) => setTimeout(resolve, 5))
    return { late: packet }
  })
  const questions: Json[] = [1, null, 'text', { a: [1] }]
  t.deepEqual(await Promise.all(questions.map((one) => beta.ask('alpha', one))), questions.map((one) => ['beta', one]))
  t.deepEqual(await Promise.all(questions.map((one) => alpha.ask('beta', one))), questions.map((one) => ({ late: one })))
  alpha.answer(() => undefined)
  t.equal(await beta.ask('alpha', 1), null, 'nothing is null')
  beta.send('alpha', 'a packet')
  await until('the packet arrived', () => messages.length > 0)
  t.deepEqual(messages, [['beta', 'a packet']], 'questions are no messages')
})

test('has room for many fast questions and their answers', slow, async (t) => {
  const [alpha, beta] = await pair(t, { haveMs: 4_000, packetsMax: 1_000 })
  alpha.answer((packet) => packet)
  let answered = 0
  const ask = async (): Promise<void> => {
    for (let i = 0; i < 300; i += 1) if (await beta.ask('alpha', i, { timeoutMs: 2_000 }) === i) answered += 1
  }
  await Promise.all(Array.from({ length: 10 }, ask)).catch((error: unknown) => t.fail(String(error)))
  t.equal(answered, 3_000)
})

test('delivers all large answers when the questions are asked at once', async (t) => {
  const [alpha, beta] = await pair(t, { packetBytesMax: 10_000, packetsMax: 100 })
  alpha.answer((packet) => [packet, 'x'.repeat(1_000)])
  const questions = Array.from(
    { length: 75 },
    (_, i) => beta.ask('alpha', i, { timeoutMs: 2_000 }).then((answer) => (answer as Json[])[0], codeOf)
  )
  t.deepEqual(await Promise.all(questions), questions.map((_, i) => i))
})

test('frees the room of a large question when it is answered', async (t) => {
  const [alpha, beta] = await pair(t, { haveMs: 4_000, packetBytesMax: 10_000 })
  alpha.answer((packet) => String(packet).length)
  const answers: unknown[] = []
  for (let i = 0; i < 5; i += 1) answers.push(await beta.ask('alpha', 'x'.repeat(6_000), { timeoutMs: 2_000 }).catch(String))
  t.deepEqual(answers, [6_000, 6_000, 6_000, 6_000, 6_000])
})

test('emits a process warning when an answerer fails and error has no listener', async (t) => {
  const [alpha, beta] = await pair(t)
  const warned: string[] = []
  const warn = ({ message }: Error): void => {
    warned.push(message.split('\n', 1)[0] ?? '')
  }
  process.on('warning', warn)
  t.teardown(() => process.off('warning', warn))
  const asked = [
    (): Json => {
      throw new Error('oh')
    },
    () => ({ at: new Date(0) }) as unknown as Json,
    () => ({ a: [undefined] }) as unknown as Json
  ]
  for (const answerer of asked) {
    alpha.answer(answerer)
    t.equal(await beta.ask('alpha', 1).catch(codeOf), 'ERR_ANSWER')
  }
  t.deepEqual(warned, [
    'Error: oh',
    'GossipError: ERR_OPTION: packet.at is a Date; nothing was changed.',
    'GossipError: ERR_OPTION: packet.a[0] is undefined; nothing was changed.'
  ])
  alpha.answer(() => 'still here')
  t.equal(await beta.ask('alpha', 1), 'still here')
})

test('rejects with the reason when there is no answer', async (t) => {
  const [alpha, beta] = await pair(t)
  const errors: unknown[] = []
  alpha.on('error', (error) => errors.push(String(error)))
  const why = (question: Promise<unknown>): Promise<string> => question.then(() => 'answered', codeOf)
  t.equal(await why(beta.ask('alpha', 1)), 'ERR_ANSWER', 'without an answerer')
  alpha.answer(() => {
    throw new Error('oh')
  })
  t.equal(await why(beta.ask('alpha', 1)), 'ERR_ANSWER', 'it fails')
  t.deepEqual(errors, ['Error: oh'], 'the answering node reports the error')
  alpha.answer((packet) => 'x'.repeat(Number(packet)))
  t.equal(await why(beta.ask('alpha', 2 ** 21)), 'ERR_ANSWER', 'the answer is too large')
  alpha.answer(() => new Promise(() => {}))
  t.equal(await why(beta.ask('alpha', 1, { timeoutMs: 10 })), 'ERR_TIMEOUT')
  t.equal(await why(beta.ask('gamma', 1)), 'ERR_RESET', 'an unknown host')
  t.equal(await why(beta.ask('alpha', undefined as unknown as Json)), 'ERR_OPTION')
  t.equal(await why(beta.ask('alpha', 1, { timeout: 1 } as object)), 'ERR_OPTION')
  t.throws(() => alpha.answer('x' as never), { code: 'ERR_OPTION' })
  const never = why(beta.ask('alpha', 1))
  await beta.close()
  t.equal(await never, 'ERR_CLOSED')
  t.equal(await why(beta.ask('alpha', 1)), 'ERR_CLOSED', 'also after the close')
})

test('waits a minute for an answer when timeoutMs is left out', async (t) => {
  const clock = new Clock()
  const beta = createNode({ host: 'beta', time: clock, now: clock.date })
  beta.keep('alpha')
  const question = beta.ask('alpha', 1).catch(codeOf)
  t.deepEqual([await doneIn(clock, 59_999, question), await doneIn(clock, 1, question)], [false, true])
  const closed = beta.close()
  t.equal(await question, 'ERR_TIMEOUT')
  await closed
})

test('rejects a waiting question without emitting lost when its host is dropped', async (t) => {
  const [alpha, beta] = await pair(t)
  const lost: unknown[] = []
  beta.on('lost', (...args) => lost.push(args))
  await alpha.close()
  await until('alpha is away', () => beta.peers().every(({ connected }) => !connected))
  const question = beta.ask('alpha', 1).then(() => 'answered', codeOf)
  beta.disconnect('alpha')
  t.equal(await question, 'ERR_RESET')
  t.deepEqual(lost, [])
})

test('does not send a question that timed out in the queue, and frees its room', async (t) => {
  const network = memory()
  const beta = memberOf(t, network, 'beta', { connect: 'memory://alpha', limits: { packetsMax: 1 } })
  beta.keep('alpha')
  t.equal(await beta.ask('alpha', 'late', { timeoutMs: 1 }).catch(codeOf), 'ERR_TIMEOUT')
  t.equal(beta.send('alpha', 'a packet'), true)
  const alpha = memberOf(t, network, 'alpha')
  const heard: unknown[] = []
  alpha.answer((packet) => {
    heard.push(packet)
  })
  alpha.on('message', (_, packet) => heard.push(packet))
  await listening(alpha)
  await until('the packet arrived', () => heard.length > 0)
  t.deepEqual(heard, ['a packet'])
})

test('does not give a restarted host the answer to a question of its earlier process', async (t) => {
  const network = memory()
  const alpha = memberOf(t, network, 'alpha')
  await listening(alpha)
  const answers: ((answer: Json) => void)[] = []
  alpha.answer(() =>
    new Promise((resolve) => {
      answers.push(resolve)
    })
  )
  const questions: Promise<unknown>[] = []
  for (const text of ['earlier', 'later']) {
    const beta = memberOf(t, network, 'beta', { connect: 'memory://alpha' })
    await beta.ready()
    questions.push(beta.ask('alpha', text).catch(codeOf))
    await until(`the ${text} question came`, () => answers.length === questions.length)
    if (text === 'earlier') await beta.close()
  }
  answers[0]?.('to the earlier')
  answers[1]?.('to the later')
  t.deepEqual(await Promise.all(questions), ['ERR_CLOSED', 'to the later'])
})

test('rejects a question without waiting for its timeout when the asked host closes', async (t) => {
  const clock = new Clock()
  const [network, options] = [memory(), { time: clock, now: clock.date }]
  const alpha = memberOf(t, network, 'alpha', options)
  await listening(alpha)
  const beta = memberOf(t, network, 'beta', { ...options, connect: 'memory://alpha' })
  const run = async (): Promise<void> => {
    for (let i = 0; i < 10; i += 1) await doneIn(clock, 500, Promise.resolve())
  }
  alpha.answer(() => new Promise(() => {}))
  await run()
  let outcome: unknown
  beta.ask('alpha', 1).catch((error: unknown) => (outcome = codeOf(error)))
  await run()
  t.equal(outcome, undefined)
  void alpha.close()
  await run()
  t.equal(outcome, 'ERR_RESET')
  void beta.close()
  await run()
})

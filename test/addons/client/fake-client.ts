/**
 * Plays a client message by message.
 */
import type { Hello } from '../../../addons/client/messages.js'
import type { End } from './wire.js'
import type { Server, World } from './world.js'

export class FakeClient {
  text = ''
  readonly end: End

  constructor(server: Pick<Server, 'dial'>, address: string | null = null) {
    this.end = server.dial({ client: 'default' }, address) as End
    this.end.onData = (data) => {
      this.text += data === null ? '' : Buffer.from(data).toString()
    }
  }

  get messages(): unknown[] {
    return this.text.split('\n\n').slice(0, -1).map((text) => JSON.parse(text) as unknown)
  }

  get hello(): Hello {
    return this.messages[0] as Hello
  }

  send(...messages: unknown[]): void {
    this.end.send(messages.map((one) => `${typeof one === 'string' ? one : JSON.stringify(one)}\n\n`).join(''))
  }
}

export async function fakeOf(world: World, server: Pick<Server, 'dial'>, address?: string): Promise<FakeClient> {
  const fake = new FakeClient(server, address)
  await world.run(200)
  return fake
}

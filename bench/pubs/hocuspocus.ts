/**
 * Runs Hocuspocus with SQLite, and its providers. It forwards a message at once. By default it stores
 * the whole document two to ten seconds later, and with `debounce: 0` after each message.
 */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { SQLite } from '@hocuspocus/extension-sqlite'
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { Server } from '@hocuspocus/server'
import { WebSocket } from 'ws'
import { timeoutMs, type Chat } from './chat.js'

export const chatWith = (options: { debounce?: number }): Chat => ({
  createRoom: async () => ({ name: crypto.randomUUID(), secret: '', ticket: '' }),

  async listen(folder) {
    const extensions = [new SQLite({ database: join(folder, `${crypto.randomUUID()}.sqlite`) })]
    const { httpServer } = new Server({ ...options, quiet: true, timeout: timeoutMs, extensions })
    await once(httpServer.listen(0, '127.0.0.1'), 'listening')
    return (httpServer.address() as AddressInfo).port
  },

  async join(url, room, _, hear) {
    const socket = new HocuspocusProviderWebsocket({ url, WebSocketPolyfill: WebSocket, messageReconnectTimeout: timeoutMs })
    const provider = new HocuspocusProvider({ name: room.name, websocketProvider: socket })
    provider.attach()
    const messages = provider.document.getMap('chat')
    messages.observe(({ keysChanged }, { local }) => {
      if (!local) keysChanged.forEach(hear)
    })
    await new Promise<void>((resolve) => provider.on('synced', resolve))
    return (name, message) => messages.set(name, message)
  }
})

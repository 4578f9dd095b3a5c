/**
 * What the bench uses of Socket.IO and its Redis adapter, so that it is checked whether or not they are installed.
 */

declare module 'socket.io' {
  type Socket = {
    emit(event: string, ...args: unknown[]): void
    on(event: string, listener: (...args: never[]) => void): void
  }
  export class Server {
    constructor(http: import('node:http').Server, options?: { adapter?: unknown })
    emit(event: string, ...args: unknown[]): void
    on(event: 'connection', listener: (socket: Socket) => void): void
    on(event: string, listener: (...args: never[]) => void): void
    timeout(ms: number): { emitWithAck(event: string, ...args: unknown[]): Promise<unknown[]> }
    serverSideEmit(event: string, ...args: unknown[]): void
    serverSideEmitWithAck(event: string, ...args: unknown[]): Promise<unknown[]>
  }
}

declare module 'socket.io-client' {
  type Socket = {
    emit(event: string, ...args: unknown[]): void
    emitWithAck(event: string, ...args: unknown[]): Promise<unknown>
    on(event: string, listener: (...args: never[]) => void): void
    once(event: string, listener: (...args: never[]) => void): void
    close(): void
  }
  export function io(url: string, options: { transports: ['websocket']; forceNew?: boolean }): Socket
}

declare module '@socket.io/redis-adapter' {
  export function createAdapter(publisher: unknown, subscriber: unknown): unknown
}

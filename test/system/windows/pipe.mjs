/**
 * Uses the named pipe of a test's host without its passwords.
 *
 *     node pipe.mjs ask FILE        sends a request, and prints the length of the answer
 *     node pipe.mjs listen FILE     takes the pipe's name, and prints all that arrives
 */
import { readFileSync } from 'node:fs'
import net from 'node:net'

const [action, file] = process.argv.slice(2)
const path = `\\\\.\\pipe\\pull-gossip-${readFileSync(file, 'utf8').split(' ')[2]}`
const guess = '0'.repeat(32)

if (action === 'ask') {
  for (const text of [guess, 'GET /stats HTTP/1.0\r\nHost: localhost\r\n\r\n']) {
    const socket = net.connect(path).on('data', () => socket.destroy())
    socket.on('close', () => console.log(socket.bytesRead)).write(text)
  }
} else {
  const serve = (socket) => socket.on('error', () => {}).on('data', (bytes) => console.log(`got ${bytes}`)).write(guess)
  net.createServer(serve).listen(path, () => console.log('listening'))
}

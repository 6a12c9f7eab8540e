// A test pod: tells each client the address from which it sees the connection, and echoes everything.

import { connect, createServer, type Socket } from 'node:net';

export interface PodOrder {
  readonly host: string;
  /** How much is sent, and has to come back. */
  readonly bytes: number;
  /** Keeps the connection, and answers again when it ends. */
  readonly isKept: boolean;
}

const PORT = 8080;
const LIMIT_MS = 20_000;

createServer((socket) => {
  socket.on('error', () => undefined);
  socket.write(`${socket.remoteAddress?.replace('::ffff:', '')}\n`);
  socket.pipe(socket);
}).listen(PORT, '::', () => process.send!('ready'));

/** The address by which the other pod sees this one, or the error's code. */
function exchange({ host, bytes, isKept }: PodOrder): void {
  const socket: Socket = connect({ host, port: PORT });
  const answer = (text: string): void => void process.send!(text);
  let received = 0;
  let seen = '';
  let sending: NodeJS.Timeout | undefined;
  const late = setTimeout(() => socket.destroy(new Error('silence')), LIMIT_MS);
  socket.on('connect', () => socket.write(Buffer.alloc(bytes, 'x')));
  socket.on('data', (data: Buffer) => {
    if (seen === '') {
      const end = data.indexOf('\n');
      seen = data.toString('latin1', 0, end);
      received -= end + 1;
    }
    received += data.length;
    if (received !== bytes) return;
    clearTimeout(late);
    answer(seen);
    if (!isKept) return void socket.end();
    // A connection that sends nothing would not notice that it is broken.
    sending = setInterval(() => socket.write('x'), 50);
  });
  socket.on('error', (error: NodeJS.ErrnoException) => answer(error.code ?? error.message));
  socket.on('close', () => {
    clearTimeout(late);
    clearInterval(sending);
  });
}

process.on('message', exchange);
process.on('disconnect', () => process.exit(0));

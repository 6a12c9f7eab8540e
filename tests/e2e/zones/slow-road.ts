// A TCP proxy that adds latency: every byte arrives the given number of milliseconds later.
//
//   node slow-road.js LISTEN-HOST TARGET-HOST PORT MS

import { connect, createServer, type Socket } from 'node:net';

const [listenHost = '', targetHost = '', port = '', ms = ''] = process.argv.slice(2);

function carry(from: Socket, to: Socket): void {
  const later = (act: () => void): void => void setTimeout(act, Number(ms));
  from.on('data', (bytes) => {
    later(() => {
      // Back-pressure: a slow reader pauses the writer.
      if (!to.destroyed && !to.write(bytes)) from.pause();
    });
  });
  to.on('drain', () => from.resume());
  from.on('end', () => later(() => to.end()));
  from.on('error', () => undefined);
  from.on('close', () => later(() => to.destroy()));
}

createServer({ allowHalfOpen: true }, (near) => {
  const far = connect({ host: targetHost, port: Number(port), allowHalfOpen: true });
  carry(near, far);
  carry(far, near);
}).listen(Number(port), listenHost, () => console.log('open'));

// The machines' DNS server, which responds to every query with NXDOMAIN. Without one, an unknown name is a timeout.

import { createSocket } from 'node:dgram';
import { LAPTOP } from '../network-layouts.ts';

const RESPONSE_FLAGS = 0x8183;

const socket = createSocket('udp4');
socket.on('message', (query, { address, port }) => {
  const response = Buffer.from(query);
  response.writeUInt16BE(RESPONSE_FLAGS, 2);
  socket.send(response, port, address);
});
socket.bind(53, LAPTOP, () => process.stdout.write('listening\n'));

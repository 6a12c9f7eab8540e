// A stand-in for a test machine's DNS server, in that machine's network. It knows one name, and takes its address as an
// argument.

import { createSocket } from 'node:dgram';
import { decode, encode } from 'dns-packet';

const KNOWN = { name: 'www.example.com', type: 'A', data: '192.0.2.80', ttl: 60 } as const;
const NO_SUCH_NAME = 3;

const socket = createSocket('udp4');
socket.on('message', (message, client) => {
  const { id = 0, questions = [] } = decode(message);
  const [asked] = questions;
  const isKnown = asked?.name.toLowerCase() === KNOWN.name;
  const answers = isKnown && asked?.type === KNOWN.type ? [KNOWN] : [];
  const flags = isKnown ? 0 : NO_SUCH_NAME;
  socket.send(
    encode({ type: 'response', id, flags, questions, answers }),
    client.port,
    client.address,
  );
});
socket.bind(53, process.argv[2], () => process.stdout.write('ready\n'));

// Sends the first packet of an SCTP association, even if the kernel has no SCTP sockets: it still routes the packets.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { ServiceNetworks } from './service-networks.ts';

const PROTOCOL = 132;

/** The checksum of SCTP, CRC32c. */
function checksum(bytes: Buffer): number {
  let crc = 0xffffffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}

/** INIT: a tag, room for answers, one stream each way, and the first number. */
function initTo(port: number): Buffer {
  const packet = Buffer.alloc(32);
  packet.writeUInt16BE(40_000, 0);
  packet.writeUInt16BE(port, 2);
  packet.writeUInt8(1, 12);
  packet.writeUInt16BE(20, 14);
  packet.writeUInt32BE(1, 16);
  packet.writeUInt32BE(65_536, 20);
  packet.writeUInt16BE(1, 24);
  packet.writeUInt16BE(1, 26);
  packet.writeUInt32BE(1, 28);
  packet.writeUInt32LE(checksum(packet), 8);
  return packet;
}

const OPEN = `use Socket; $| = 1; socket(S, PF_INET, SOCK_RAW, ${PROTOCOL}) or die $!;`;

/** The address and port at which it arrives among the pods. */
export async function sendInit(
  { client, pods }: ServiceNetworks['inside'],
  address: string,
  port: number,
): Promise<string> {
  const perl = (words: readonly string[], script: string) => {
    const [program, ...args] = [...words, 'perl', '-e', `${OPEN} ${script}`];
    return spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  };
  const receiver = perl(
    pods,
    'print "ready\\n"; recv(S, $p, 200, 0); print inet_ntoa(substr($p, 16, 4)), " ", unpack("n", substr($p, 22, 2)), "\\n";',
  );
  const lines = createInterface(receiver.stdout)[Symbol.asyncIterator]();
  await lines.next();
  const packet = initTo(port).toString('hex');
  const sender = perl(
    client,
    `send(S, pack("H*", "${packet}"), 0, sockaddr_in(0, inet_aton("${address}"))) or die $!;`,
  );
  await once(sender, 'exit');
  return String((await lines.next()).value);
}

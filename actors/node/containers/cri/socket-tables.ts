// Finds the ports at which other pods can connect, and connections that are closing, in /proc/net/tcp, udp and their IPv6 forms. Pure.

import type { ListeningPort } from '../../../kinds/pod/listening-ports.ts';

/** The kernel's states of a listening TCP socket, and of a UDP socket that is not connected. */
const SERVING_STATES = { TCP: '0A', UDP: '07' } as const;
/** A UDP client looks like a server, except for its port. */
const FIRST_EPHEMERAL_PORT = 32_768;
/** 127.0.0.0/8, also mapped to IPv6, and ::1. Each 32-bit word is little-endian. */
const LOOPBACK = /^((0{16}F{4}0{4})?.{6}7F|0{24}01000000)$/;

export function listeningPortsIn(
  table: string,
  protocol: ListeningPort['protocol'],
): readonly ListeningPort[] {
  const sockets = new RegExp(
    String.raw`^ *\d+: (\w+):(\w+) \S+ ${SERVING_STATES[protocol]} `,
    'gm',
  );
  return [...table.matchAll(sockets)]
    .filter(([, address]) => !LOOPBACK.test(address!))
    .map(([, , port]) => ({ protocol, port: Number.parseInt(port!, 16) }))
    .filter(({ port }) => protocol === 'TCP' || port < FIRST_EPHEMERAL_PORT);
}

/** Whether the other side has not acknowledged the end of a TCP connection: FIN_WAIT1, LAST_ACK or CLOSING. */
export const hasClosingConnection = (table: string): boolean =>
  /^ *\d+: \S+ \S+ (04|09|0B) /m.test(table);

// The proxy's configuration for TCP and TLS streams, which are routed by SNI or by the port alone. Pure.
//
//   port --passthrough--> pod                           TLS is forwarded unchanged
//     |---terminated--> internal socket that terminates TLS --> pod
//     '---all others--> internal socket of the HTTP frontend      if the port also serves HTTPS

import type { ListenPort, HostPort, StreamRoute } from '../../objects/ingress/http-routes.ts';
import { quoted } from './proxy-text.ts';

/** Which section a stream goes to. */
export interface ProxyStream extends HostPort {
  readonly type: StreamRoute['type'];
  readonly section: string;
}

/** The inputs from which the stream configuration is generated. */
export interface StreamInputs {
  readonly streams: readonly ProxyStream[];
  readonly doors: readonly ListenPort[];
  /** The hosts that the HTTP frontend serves. */
  readonly hosts: readonly HostPort[];
  /** The `bind` lines for an external port. */
  readonly listen: (port: number) => readonly string[];
  /** The rules for external TLS connections. */
  readonly rules: readonly string[];
  /** The options of an internal socket, which restrict it to the proxy's own processes. */
  readonly own: string;
  /** The file that names the certificates of a port. */
  readonly certificates: (port: number) => string;
}

/** Clients that send no TLS ClientHello are disconnected after this time. */
const CLIENT_HELLO_TIMEOUT = '5s';
/** Streams may be idle for a long time. */
const IDLE_TIMEOUT = '1h';

export const isStreamListener = ({ type }: ListenPort): boolean => type === 'tls' || type === 'tcp';

/** Where the HTTP frontend listens if it shares its port with streams. */
export const webSocket = (port: number): string => `unix@web-${port}.sock`;
const openedSocket = (port: number): string => `unix@opened-${port}.sock`;

/** The defaults of all stream sections, which come after the HTTP sections. */
export const STREAM_DEFAULTS: readonly string[] = [
  'defaults',
  '  mode tcp',
  '  option redispatch 1',
  '  timeout connect 5s',
  `  timeout client ${IDLE_TIMEOUT}`,
  `  timeout server ${IDLE_TIMEOUT}`,
];

export function streamParts(inputs: StreamInputs): readonly string[] {
  const doors = inputs.doors.filter(isStreamListener);
  if (doors.length === 0) return [];
  return [
    'backend closed',
    '  tcp-request content reject',
    ...doors.flatMap((listener) =>
      listener.type === 'tcp' ? plainPart(listener, inputs) : tlsPart(listener, inputs),
    ),
  ];
}

function plainPart({ port }: ListenPort, { streams, listen }: StreamInputs): readonly string[] {
  const section = streams.find((one) => one.port === port && one.type === 'plain')?.section;
  return [
    `frontend streams-${port}`,
    ...listen(port).map((line) => `  ${line}`),
    `  default_backend ${section ?? 'closed'}`,
  ];
}

function tlsPart({ port }: ListenPort, inputs: StreamInputs): readonly string[] {
  const { doors, hosts, listen, own, certificates } = inputs;
  const streams = inputs.streams.filter((one) => one.port === port);
  const opened = streams.filter(({ type }) => type === 'opened');
  const hasWeb = doors.some((listener) => listener.port === port && listener.type === 'https');
  // A stream's wildcard may also match an HTTP host.
  const streamed = new Set(streams.map(({ host }) => host));
  const web = hosts
    .filter(({ host }) => hasWeb && host !== '' && !streamed.has(host))
    .filter((one) => one.port === port)
    .map(({ host }) => ({ host, section: `web-${port}` }));
  const targets = streams.map(({ host, type, section }) => ({
    host,
    section: type === 'opened' ? `opened-${port}` : section,
  }));
  const isNeeded = targets.some(({ host }) => host === '' || host.startsWith('*'));
  return [
    `frontend streams-${port}`,
    ...[
      ...listen(port),
      ...inputs.rules,
      `tcp-request inspect-delay ${CLIENT_HELLO_TIMEOUT}`,
      'tcp-request content accept if { req.ssl_hello_type 1 }',
      ...choices('req.ssl_sni', [...targets, ...(isNeeded ? web : [])]),
      `default_backend ${hasWeb ? `web-${port}` : 'closed'}`,
    ].map((line) => `  ${line}`),
    ...(hasWeb ? [`backend web-${port}`, `  server web ${webSocket(port)} send-proxy-v2`] : []),
    ...(opened.length === 0
      ? []
      : [
          `backend opened-${port}`,
          `  server opened ${openedSocket(port)} send-proxy-v2`,
          `frontend opened-${port}`,
          `  bind ${openedSocket(port)} accept-proxy ${own} ssl crt-list ${certificates(port)}`,
          ...choices('ssl_fc_sni', opened).map((line) => `  ${line}`),
          '  default_backend closed',
        ]),
  ];
}

/** The most specific host comes first. As for HTTP, one star matches one label, and two match any number. */
function choices(
  asked: string,
  targets: readonly { readonly host: string; readonly section: string }[],
): readonly string[] {
  const rankOf = (host: string): number => {
    const end = host.replace(/^\*+/, '');
    const isWhole = end === host && host !== '';
    return (isWhole ? 1_000 : 0) + 2 * end.length + Number(host.startsWith('*.'));
  };
  return targets
    .toSorted((a, b) => rankOf(b.host) - rankOf(a.host))
    .map(({ host, section }) => {
      if (host === '') return `use_backend ${section}`;
      const end = host.replace(/^\*+/, '');
      const isOneLabel = host.startsWith('*.');
      const how = end === host ? 'str' : isOneLabel ? 'reg' : 'end';
      const text = isOneLabel ? `^[^.]+${end.replaceAll('.', String.raw`\.`)}$` : end;
      return `use_backend ${section} if { ${asked} -m ${how} -i ${quoted(text)} }`;
    });
}

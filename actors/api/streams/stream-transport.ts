// Negotiates the protocol of exec, attach and port-forward from the upgrade headers.

import { badRequest, StatusError } from '../status.ts';
import { CHANNEL_PROTOCOLS, chooseProtocol, type ChannelProtocol } from './channel-protocol.ts';

/**
 * The versions for remote commands over SPDY, best first. Only v4 reports an exit code, and only v3 and v4 can resize.
 */
export const COMMAND_PROTOCOLS = [
  'v4.channel.k8s.io',
  'v3.channel.k8s.io',
  'v2.channel.k8s.io',
  'channel.k8s.io',
] as const;
export type CommandProtocol = (typeof COMMAND_PROTOCOLS)[number];

/** The protocol for connections to ports, each of which uses two SPDY streams. */
export const PORT_FORWARD_PROTOCOL = 'portforward.k8s.io';

/** The port-forward SPDY session, tunnelled in binary WebSocket messages. */
export const TUNNEL_PROTOCOL = `SPDY/3.1+${PORT_FORWARD_PROTOCOL}`;

/** How long a client has to read the remaining output after all was sent. The reader may pause, as a pager does. */
export const LAST_READ_MS = 60 * 60_000;

export type CommandTransport =
  | { readonly type: 'channels'; readonly protocol: ChannelProtocol }
  | { readonly type: 'spdy'; readonly protocol: CommandProtocol };

const PORT_CHANNEL_PROTOCOLS = ['v4.channel.k8s.io', 'v4.base64.channel.k8s.io'] as const;

export type PortTransport =
  | { readonly type: 'channels'; readonly protocol: ChannelProtocol }
  | { readonly type: 'tunnel'; readonly protocol: typeof TUNNEL_PROTOCOL }
  | { readonly type: 'spdy'; readonly protocol: typeof PORT_FORWARD_PROTOCOL };

type Headers = Readonly<Record<string, string | undefined>>;

/** Splits a header that lists protocols. */
export const offersOf = (header: string | undefined): readonly string[] =>
  (header ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

/** 403 for a client that supports none of the served protocols. */
export function cannotAgree(offers: readonly string[], served: readonly string[]): StatusError {
  return new StatusError(
    403,
    'Forbidden',
    `unable to upgrade: unable to negotiate protocol: client supports [${offers.join(' ')}], ` +
      `server accepts [${served.join(' ')}]`,
  );
}

export const upgradeRequired = (): StatusError =>
  badRequest('Upgrade request required: send "Upgrade: websocket" or "Upgrade: SPDY/3.1"');

/** Throws 400 for an unknown upgrade, and 403 when both sides have no protocol in common. */
export function commandTransport(headers: Headers): CommandTransport {
  switch (headers['upgrade']?.toLowerCase()) {
    case 'websocket': {
      const offers = offersOf(headers['sec-websocket-protocol']);
      const protocol = chooseProtocol(offers);
      if (protocol === undefined) throw cannotAgree(offers, CHANNEL_PROTOCOLS);
      return { type: 'channels', protocol };
    }
    case 'spdy/3.1': {
      const offers = offersOf(headers['x-stream-protocol-version']);
      const protocol = COMMAND_PROTOCOLS.find((name) => offers.includes(name));
      if (protocol === undefined) throw cannotAgree(offers, COMMAND_PROTOCOLS);
      return { type: 'spdy', protocol };
    }
    default:
      throw upgradeRequired();
  }
}

/** Negotiates the port-forward transport. Throws 400 for an unknown upgrade, and 403 without a common protocol. */
export function portTransport(headers: Headers): PortTransport {
  switch (headers['upgrade']?.toLowerCase()) {
    case 'websocket': {
      const offers = offersOf(headers['sec-websocket-protocol']);
      if (offers.includes(TUNNEL_PROTOCOL)) return { type: 'tunnel', protocol: TUNNEL_PROTOCOL };
      // A client that names no protocol gets binary channels.
      const protocol =
        offers.length === 0 ? '' : PORT_CHANNEL_PROTOCOLS.find((name) => offers.includes(name));
      if (protocol !== undefined) return { type: 'channels', protocol };
      throw cannotAgree(offers, [TUNNEL_PROTOCOL, ...PORT_CHANNEL_PROTOCOLS]);
    }
    case 'spdy/3.1': {
      const offers = offersOf(headers['x-stream-protocol-version']);
      if (offers.includes(PORT_FORWARD_PROTOCOL)) {
        return { type: 'spdy', protocol: PORT_FORWARD_PROTOCOL };
      }
      throw cannotAgree(offers, [PORT_FORWARD_PROTOCOL]);
    }
    default:
      throw upgradeRequired();
  }
}

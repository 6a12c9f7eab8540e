// The member through which new machines join a zone: reached through the API, or over SSH.

import type { Client } from '../client/client.ts';
import { OWN_SKEIN } from './inspection.ts';
import { quote, type Remote } from './ssh.ts';
import type { PeerObject, NewTokenStatus } from '../../actors/index.ts';

/** Packages are installed before a token is created, so it is used at once. */
const TOKEN_TTL_SECONDS = 900;

export interface Sponsor {
  /** The present members of its zone. */
  readonly members: () => Promise<readonly PeerObject[]>;
  /** A token for one machine, whose root then administers the zone, or for the first machine of a new zone. */
  readonly createToken: (newZone?: string) => Promise<string>;
}

const present = ({ items }: { readonly items: readonly PeerObject[] }): readonly PeerObject[] =>
  items.filter(({ status }) => status.state !== 'left' && status.state !== 'removed');

export const apiSponsor = (client: Client): Sponsor => ({
  members: async () => present(await client.api.peers.listing({ isOfOwnZone: true })),
  createToken: async (newZone) => {
    const spec = {
      ttlSeconds: TOKEN_TTL_SECONDS,
      ...(newZone === undefined ? { admin: true, uses: 1 } : { newZone }),
    };
    const { status } = await client.api.joinTokens.create<{ readonly status: NewTokenStatus }>({
      spec,
    });
    return status.token;
  },
});

export const sshSponsor = ({ run }: Remote): Sponsor => ({
  members: async () => {
    const output = await run(`${OWN_SKEIN} peers -o json`);
    return present(JSON.parse(output.slice(output.indexOf('{'))) as { items: PeerObject[] });
  },
  createToken: async (newZone) => {
    const flags = newZone === undefined ? '--admin --uses 1' : `--new-zone ${quote(newZone)}`;
    return (await run(`${OWN_SKEIN} token create --ttl ${TOKEN_TTL_SECONDS}s ${flags}`))
      .trim()
      .split('\n')
      .at(-1)!;
  },
});

// A delegated domain as the charter stores it: its name and its authoritative name servers.

import { z } from 'zod';
import { isIpAddress } from '../../values/ip-addresses.ts';
import { subdomainProblems } from '../../values/name-rules.ts';

export const DOMAINS_LIMIT = 16;
export const SERVERS_LIMIT = 4;

export interface DomainServer {
  /** Such as `ns1.apps.example.org`. */
  readonly name: string;
  readonly zone: string;
  readonly node: string;
  /** The addresses of its glue records. */
  readonly addresses: readonly string[];
}

export interface DelegatedDomain {
  readonly name: string;
  readonly servers: readonly DomainServer[];
}

const name = z.string().refine((text) => subdomainProblems(text).length === 0);
const addresses = z.array(z.string().refine(isIpAddress)).max(2);
const server = z.looseObject({ name, zone: name, node: name, addresses });

export const delegatedDomains: z.ZodType<readonly DelegatedDomain[]> = z
  .array(z.looseObject({ name, servers: z.array(server).max(SERVERS_LIMIT) }))
  .max(DOMAINS_LIMIT);

/** Whether a name is the domain itself or below it. */
export const isWithin = (host: string, domain: string): boolean =>
  host === domain || host.endsWith(`.${domain}`);

/** An HTTP proxy on a machine with a public address responds at this path with the name of its node. */
export const PROBE_PATH = '/.well-known/acme-challenge/skein-endpoint';

// The name servers, endpoints and names of a delegated domain, as tables.

import type { DomainObject } from '../../actors/index.ts';
import { formatTable } from '../output/table.ts';

export function domainText({ status: { servers, endpoints, names } }: DomainObject): string {
  const table = (head: readonly string[], rows: readonly (readonly string[])[]): string[] =>
    rows.length === 0 ? [] : [formatTable([head, ...rows])];
  return [
    ...table(
      ['NAME SERVER', 'ZONE', 'NODE', 'ADDRESS', 'STATE'],
      servers.map(({ name, zone, node, addresses, problem = 'answers' }) => [
        name,
        zone,
        node,
        addresses.join(', '),
        problem,
      ]),
    ),
    ...table(
      ['ENDPOINT', 'PORT', 'ZONE', 'NODE', 'STATE'],
      endpoints.map(({ address, port, zone, node, answered, problem }) => {
        const state =
          problem === undefined
            ? 'healthy'
            : `${answered ? 'last resort' : 'excluded'}: ${problem}`;
        return [address, String(port), zone, node, state];
      }),
    ),
    ...table(
      ['NAME', 'SOURCE', 'ANSWER'],
      names.map(({ name, source, addresses, excluded }) => {
        const answer = addresses.join(', ') || 'none of its zones has a public endpoint';
        return [name, source, excluded === undefined ? answer : `excluded: ${excluded}`];
      }),
    ),
  ].join('\n');
}

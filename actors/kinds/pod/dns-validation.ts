// Validates a pod's DNS settings.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { oneOf } from '../rules/field-rules.ts';
import { isOldIpAddress, IP_PROBLEM } from '../../values/ip-addresses.ts';

type Errors = readonly FieldError[];

const POLICIES = ['ClusterFirst', 'ClusterFirstWithHostNet', 'Default', 'None'];

/** The limits of common resolvers. */
const SERVERS_LIMIT = 3;
const SEARCHES_LIMIT = 32;
const SEARCH_CHARACTERS = 2_048;

/** Labels may contain underscores and begin with one, as in the names of SRV records. */
const SEARCH = /^_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\._?[a-z0-9]([-_a-z0-9]*[a-z0-9])?)*$/;
const NAME_LENGTH = 253;

export function validateDns({ dnsPolicy, dnsConfig }: Readonly<PodSpec>, path: string): Errors {
  const { nameservers = [], searches = [], options = [] } = dnsConfig ?? {};
  const at = `${path}.dnsConfig`;
  const errors = [...oneOf(`${path}.dnsPolicy`, dnsPolicy, POLICIES)];
  if (dnsPolicy === 'None' && nameservers.length === 0) {
    const errorPath = dnsConfig === undefined ? at : `${at}.nameservers`;
    const detail = 'must provide at least one DNS nameserver when `dnsPolicy` is None';
    return [...errors, required(errorPath, detail)];
  }
  if (nameservers.length > SERVERS_LIMIT) {
    const detail = `must not have more than ${SERVERS_LIMIT} nameservers`;
    errors.push(invalid(`${at}.nameservers`, nameservers, detail));
  }
  if (searches.length > SEARCHES_LIMIT || searches.join(' ').length > SEARCH_CHARACTERS) {
    const detail = `must not have more than ${SEARCHES_LIMIT} search paths, nor ${SEARCH_CHARACTERS} characters`;
    errors.push(invalid(`${at}.searches`, searches, detail));
  }
  return [
    ...errors,
    ...nameservers.flatMap((server, i) =>
      isOldIpAddress(server) ? [] : [invalid(`${at}.nameservers[${i}]`, server, IP_PROBLEM)],
    ),
    ...searches.flatMap((search, i) =>
      isSearch(search)
        ? []
        : [invalid(`${at}.searches[${i}]`, search, `must match ${SEARCH.source}`)],
    ),
    ...options.flatMap(({ name = '' }, i) =>
      name === '' ? [required(`${at}.options[${i}]`, 'must not be empty')] : [],
    ),
  ];
}

/** A single `.` is the root domain. */
function isSearch(search: string): boolean {
  const name = search.replace(/\.$/, '');
  return search === '.' || (name.length <= NAME_LENGTH && SEARCH.test(name));
}

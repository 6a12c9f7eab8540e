// Validates a charter: its schema and limits. Pure.

import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import { charterSchema, type Charter } from '../../../objects/federation/charter.ts';

const ZONES_LIMIT = 16;
const NAMESPACES_LIMIT = 1_000;
const BYTES_LIMIT = 256 * 1024;
/** The allowed numbers of voting zones, the same as for the Raft voters within a zone. */
const VOTER_COUNTS = [1, 3, 5];

/**
 * Validates the charter and returns it with its fields in canonical order, so that all zones serialise it identically.
 */
export function validateCharter(charter: Charter): Result<Charter> {
  const zones = Object.keys(charter.zones);
  if (zones.length > ZONES_LIMIT) {
    return failedWith(
      'too-large',
      `too many zones: ${zones.length}; a federation may have at most ${ZONES_LIMIT}`,
    );
  }
  const shared = Object.keys(charter.namespaces).length;
  if (shared > NAMESPACES_LIMIT) {
    return failedWith(
      'too-large',
      `too many spread namespaces: ${shared}; the limit is ${NAMESPACES_LIMIT}`,
    );
  }
  const bytes = Buffer.byteLength(JSON.stringify(charter));
  if (bytes > BYTES_LIMIT) {
    return failedWith(
      'too-large',
      `the charter would have ${bytes} bytes; the limit is ${BYTES_LIMIT}`,
    );
  }
  const read = charterSchema.safeParse(charter);
  if (!read.success) {
    const [issue] = read.error.issues;
    return failedWith('invalid', `${issue?.path.join('.')} of the charter: ${issue?.message}`);
  }
  const why = refusalOf(charter, new Set(zones));
  return why === undefined ? ok(read.data) : failedWith('invalid', why);
}

function refusalOf(charter: Charter, zones: ReadonlySet<string>): string | undefined {
  const { voters } = charter;
  const stranger = voters.find((zone) => !zones.has(zone));
  if (stranger !== undefined) return `zone ${stranger} would vote, but is not in the federation`;
  if (new Set(voters).size !== voters.length || !VOTER_COUNTS.includes(voters.length)) {
    return `there must be 1, 3 or 5 voting zones; got ${voters.join(', ') || 'none'}`;
  }
  for (const [namespace, { home, zones: allowed }] of Object.entries(charter.namespaces)) {
    if (namespace.startsWith('kube-'))
      return `namespace ${namespace} is local to each zone and cannot be spread`;
    if (!zones.has(home)) {
      return `the home zone of namespace ${namespace} is ${home}, which would not be in the federation: move the namespace first`;
    }
    if (charter.zones[home]?.isWitness === true) {
      return `${home} is a witness and cannot be the home zone of namespace ${namespace}`;
    }
    const odd = allowed?.find((zone) => !zones.has(zone));
    if (odd !== undefined)
      return `namespace ${namespace} is spread to ${odd}, which is not in the federation`;
  }
  return undefined;
}

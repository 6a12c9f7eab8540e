import { deepEqual, equal, match } from 'node:assert/strict';
import { decideFederation } from '../../../../actors/zone/pki/federation-token-redemption.ts';
import type { TokenRecord } from '../../../../actors/zone/pki/records.ts';
import { tokenText } from '../../objects/stored-values.ts';

const entry = { cluster: 'office-1', membershipKey: 'AAAA', apiAuthority: 'PEM', addresses: [] };
const request = {
  tokenId: 'abc',
  proof: new Uint8Array([1]),
  transcript: new Uint8Array([2]),
  name: 'office',
  entry: JSON.stringify({ ...entry, isWitness: true, isDrained: true }),
};

const decide = (token: Partial<TokenRecord>, isProven = true, asked = request) => {
  const value = tokenText({ zone: 'office', ...token });
  const kv = { key: '', value, createRevision: 1, modRevision: 7, version: 1, lease: 0 };
  return decideFederation(asked, kv, () => isProven, 500);
};
const refused = (...given: Parameters<typeof decide>): string => {
  const decided = decide(...given);
  return decided.ok ? 'taken in' : `${decided.error.code}: ${decided.error.message}`;
};

describe('a token for a new zone', () => {
  it('admits a zone with its own description, but not with the role that it claims in the federation', () => {
    const decided = decide({ newZone: { tied: [] } });
    deepEqual(decided.ok && decided.value.zone, { name: 'office', entry });
    const [put] = (decided.ok && decided.value.transaction?.success) || [];
    const left = put?.type === 'put' ? (JSON.parse(put.value) as TokenRecord) : undefined;
    equal(left?.usesLeft, 0);
    deepEqual(left?.newZone?.tied, ['office-1']);
  });

  it('says whether the zone is a witness', () => {
    const decided = decide({ newZone: { isWitness: true, tied: [] } });
    equal(decided.ok && decided.value.zone.entry.isWitness, true);
  });

  it('admits the same zone again when the first response was lost, and no other', () => {
    const again = decide({ usesLeft: 0, newZone: { tied: ['office-1'] } });
    equal(again.ok && again.value.transaction, undefined);
    equal(again.ok, true);
    match(refused({ usesLeft: 0, newZone: { tied: ['other'] } }), /unauthorized: .* used up/);
  });

  it('is distinct from a token for machines, and needs its secret', () => {
    match(refused({}), /forbidden: .*skein token create --new-zone office/);
    match(refused({ newZone: { tied: [] } }, false), /unauthorized: .* failed verification/);
    const unsaid = { ...request, entry: '{}' };
    match(
      refused({ newZone: { tied: [] } }, true, unsaid),
      /invalid: zone office did not send a valid identity/,
    );
  });
});

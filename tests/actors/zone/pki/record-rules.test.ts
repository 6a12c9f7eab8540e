import assert from 'node:assert/strict';
import type { Behalf } from '../../../../actors/objects/store/write-origin.ts';
import type {
  ProposedRecord,
  ProposedWrites,
} from '../../../../actors/objects/store/proposed-writes.ts';
import { pkiRules } from '../../../../actors/zone/pki/record-rules.ts';
import { peerKey, tokenKey } from '../../../../actors/zone/pki/records.ts';
import { peerText, tokenText } from '../../objects/stored-values.ts';

const rules = pkiRules(
  () => undefined,
  ({ name }) => name === 'root',
);

const created = (key: string, value: object): ProposedRecord => ({
  key,
  before: undefined,
  isPinned: true,
  value: key.startsWith(peerKey('')) ? peerText(value) : tokenText(value),
});

const refusalOf = (behalf: Behalf, ...records: ProposedRecord[]): string | undefined => {
  const among = { behalf, records } as Partial<ProposedWrites> as ProposedWrites;
  const reasons = records.map((record) =>
    rules.find(({ prefix }) => record.key.startsWith(prefix))!.refuse(record, among),
  );
  return reasons.find((why) => why !== undefined);
};

describe('the leader', () => {
  it('lets only users with full rights create tokens for administrators', () => {
    const by = (name: string): Behalf => ({
      type: 'user',
      user: { name, groups: [] },
      action: {
        verb: 'create',
        group: 'skein.dev',
        resource: 'jointokens',
        subresource: '',
        namespace: '',
        name: '',
      },
    });
    const token = (rights?: string) => created(tokenKey('t'), { rights });
    assert.equal(refusalOf(by('ada'), token('node')), undefined);
    assert.match(refusalOf(by('ada'), token('administrator'))!, /full cluster rights/);
    assert.match(
      refusalOf(by('ada'), token())!,
      /full cluster rights/,
      'as the first release made',
    );
    assert.equal(refusalOf(by('root'), token('administrator')), undefined);
  });

  it('admits no member with more rights than its token grants', () => {
    const admitted = (rights: string, promised: string) =>
      refusalOf(
        { type: 'authority' },
        created(tokenKey('t'), { rights: promised }),
        created(peerKey('p'), { peer: 'p', token: 't', rights }),
      );
    assert.equal(admitted('node', 'node'), undefined);
    assert.equal(admitted('administrator', 'administrator'), undefined);
    assert.match(admitted('administrator', 'node')!, /does not grant administrator rights/);
  });

  it('admits only ephemeral members with a token for such machines', () => {
    const admitted = (more: object) =>
      refusalOf(
        { type: 'authority' },
        created(tokenKey('t'), { rights: 'node', machineLimit: 2 }),
        created(peerKey('p'), { peer: 'p', token: 't', rights: 'node', ...more }),
      );
    assert.equal(admitted({ isEphemeral: true }), undefined);
    assert.match(admitted({})!, /only ephemeral machines/);
  });
});

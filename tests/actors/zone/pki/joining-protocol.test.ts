// The join protocol: which messages another peer may send to this one.

import assert from 'node:assert/strict';
import { joiningProtocol } from '../../../../actors/zone/pki/joining-protocol.ts';
import { receiverChecksOf } from '../../../../runtime/index.ts';

const { schema, claimedPeer } = receiverChecksOf(joiningProtocol);
const replyTo = { address: 'skein://b/a#1', tell: () => undefined };

const claims = {
  iss: 'https://a',
  sub: 'system:serviceaccount:default:web',
  aud: ['https://a'],
  iat: 1,
  nbf: 1,
  exp: 2,
  jti: 'x',
  'kubernetes.io': { namespace: 'default', serviceaccount: { name: 'web', uid: 'u' } },
};
const request = {
  peer: 'c',
  tokenId: 't',
  proof: new Uint8Array(64),
  transcript: new Uint8Array(200),
  name: 'node-c',
  zone: '',
  addresses: ['10.0.0.3:7460'],
  servingRequest: '-----BEGIN',
  sealingKey: new Uint8Array(32),
};
const good = [
  { type: 'redeem', request },
  { type: 'renew', wish: { peer: 'b' } },
  { type: 'renew', wish: { peer: 'b', serving: { request: '-----BEGIN', addresses: ['b'] } } },
  { type: 'sign-bearer', claims: { user: 'ada', groups: ['dev'], expiresAtMs: 5 } },
  { type: 'sign-account', claims },
  { type: 'sign-client', request: '-----BEGIN', subject: { user: 'ada', groups: [] } },
];

describe('a join protocol request from another peer', () => {
  it('is accepted when it is complete', () => {
    for (const message of good) {
      assert.equal(schema({ ...message, replyTo }), undefined, message.type);
    }
  });

  it('is refused when any of its fields is missing or of another type', () => {
    for (const message of good) {
      for (const field of Object.keys(message).filter((name) => name !== 'type')) {
        for (const value of [undefined, null, 7, { other: true }]) {
          const spoiled = { ...message, replyTo, [field]: value };
          assert.notEqual(
            schema(spoiled),
            undefined,
            `${message.type} with ${field}: ${JSON.stringify(value)}`,
          );
        }
      }
      assert.equal(schema(message), 'invalid replyTo', message.type);
    }
    assert.equal(schema({ type: 'toString', replyTo }), 'unknown type');
  });

  it('to renew a membership comes only from the member itself', () => {
    assert.equal(claimedPeer({ type: 'renew', wish: { peer: 'b' }, replyTo }), 'b');
    assert.equal(claimedPeer({ type: 'redeem', request, replyTo }), undefined);
  });
});

// Control characters in objects reach no terminal, and reach programs unchanged.

import assert from 'node:assert/strict';
import { startApiServer, type ApiServer } from './api-server.ts';

const TEXT = '\u001b]0;title\u0007\u001b[2J\r\u009b\u202e';
const CONTROL = /[^\P{Cc}\n\t]|\u202e/u;

describe('control characters in an object', () => {
  let api: ApiServer;
  before(async () => {
    api = await startApiServer();
    const containers = [{ name: 'a', image: 'a', env: [{ name: 'A', value: TEXT }], args: [TEXT] }];
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'odd', annotations: { note: TEXT } },
      spec: { containers },
    };
    const applied = await api.skein(['apply', '-f', '-'], JSON.stringify(pod));
    assert.equal(applied.code, 0, applied.err);
  });
  after(() => api.close());

  it('are escaped in text for people', async () => {
    for (const line of [
      'describe pod odd',
      'get pod odd -o custom-columns=A:.metadata.annotations.note',
    ]) {
      const { out } = await api.skein(line.split(' '));
      assert.match(out, /\\u001b\[2J/);
      assert.doesNotMatch(out, CONTROL);
    }
    const refused = await api.skein(['get', 'pod', `no${TEXT}`]);
    assert.equal(refused.code, 1);
    assert.doesNotMatch(refused.err, CONTROL);
  });

  it('stay exact in data for programs', async () => {
    const { out } = await api.skein([
      'get',
      'pod',
      'odd',
      '-o',
      'jsonpath={.metadata.annotations.note}',
    ]);
    assert.equal(out, TEXT);
  });
});

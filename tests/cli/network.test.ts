// `skein network` shows the address assignments, and changes only the settings that may change.

import assert from 'node:assert/strict';
import { networks } from '../../actors/resources/routing/network-resource.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';
import { viewOf } from '../actors/objects/view-of.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

describe('the networks of a cluster', () => {
  let api: ApiServer;
  const store = createMemoryStore();
  const put = (key: string, value: string): void => {
    store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  };

  before(async () => {
    api = await startApiServer({
      store,
      extras: [networks({ store, objects: { view: viewOf([]) } })],
    });
  });
  after(() => api.close());

  it('are shown', async () => {
    put('/skein/node-ranges/10.244.3.0/24', 'peer-3');
    const { out } = await api.skein(['network']);
    assert.match(out, /^Services +10\.96\.0\.0\/12$/m);
    assert.match(out, /^API, DNS +10\.96\.0\.1, 10\.96\.0\.10$/m);
    assert.match(out, /^Pods +10\.244\.0\.0\/16; ranges left for 255 more machines, then another/m);
    assert.match(out, /^peer-3 +10\.244\.3\.0\/24$/m);
  });

  it('change where nobody depends on them', async () => {
    const words = ['--pool', '192.0.2.50-192.0.2.60', '--trusted-lan', 'yes', '--pod-port', '8472'];
    const { out, err } = await api.skein(['network', 'set', ...words]);
    assert.match(out, /UDP port 8472, unencrypted/, err);
    const shown = await api.skein(['network', '-o', 'json']);
    const { spec } = JSON.parse(shown.out) as { spec: Record<string, unknown> };
    assert.deepEqual(spec['pool'], ['192.0.2.50-192.0.2.60']);
    assert.deepEqual(spec['services'], ['10.96.0.0/12']);
  });

  it('grow by themselves until an administrator chooses the pod ranges', async () => {
    const grows = async (...words: readonly string[]): Promise<boolean> =>
      (await api.skein(['network', ...words])).out.includes('then another is added');
    assert.ok(await grows());
    assert.ok(!(await grows('set', '--pod-range', '10.244.0.0/16,10.9.0.0/16')));
    assert.ok(await grows('set', '--grow-pod-ranges', 'yes'));
  });

  it('publish ports at floating addresses only on request', async () => {
    assert.match((await api.skein(['network'])).out, /^Published ports +only at the internal/m);
    const set = ['network', 'set', '--publish-on', 'all'];
    assert.match((await api.skein(set)).out, /^Published ports +at all addresses/m);
  });

  const refused: readonly (readonly [readonly string[], RegExp])[] = [
    [['--service-range', '10.112.0.0/12'], /cannot be changed/],
    [['--pod-range', '10.9.0.0/16'], /belongs to peer-3/],
    [['--pod-port', '80'], /podPort/],
    [['--pod-port', '65534'], /podPort/],
    [['--load-balancers', 'nobody'], /loadBalancers/],
    [['--publish-on', 'some'], /--publish-on "some" is not all or primary/],
    [['--trusted-lan', 'perhaps'], /is not yes or no/],
    [[], /Specify the change with a flag/],
  ];
  for (const [words, why] of refused) {
    it(`are not set with ${words.join(' ') || 'nothing'}`, async () => {
      const { code, err } = await api.skein(['network', 'set', ...words]);
      assert.notEqual(code, 0);
      assert.match(err, why);
    });
  }
});

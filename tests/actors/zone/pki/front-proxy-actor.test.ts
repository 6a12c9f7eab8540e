// The duty that maintains the front-proxy Secret.

import { FRONT_PROXY } from '../../../../actors/objects/routing/services/front-proxy.ts';
import { frontProxyDuty } from '../../../../actors/zone/pki/front-proxy/front-proxy-actor.ts';
import { wait } from '../../../../runtime/index.ts';
import { createZone } from '../duties/zone.ts';

describe('the front-proxy Secret', () => {
  it('is created again if it is deleted while the duty checks it', async () => {
    const zone = createZone(1, ['a']);
    const { objects, simulated, sit } = zone.peers[0]!;
    const secret = () => objects.view.get('Secret', FRONT_PROXY.namespace, FRONT_PROXY.name);
    const data = { 'ca.crt': 'YQ==', 'tls.crt': 'YQ==', 'tls.key': 'YQ==' };
    let isChecking = false;
    sit([
      frontProxyDuty(objects, async (old) => {
        isChecking = old !== undefined;
        await wait(simulated.clock, 1_000);
        return old === undefined ? data : undefined;
      }),
    ]);
    await zone.until('it is created', () => secret() !== undefined);
    await zone.run(5_000);
    isChecking = false;
    const labelled = { ...secret()!, metadata: { ...secret()!.metadata, labels: { a: 'b' } } };
    void objects.write([{ type: 'update', kind: 'Secret', object: labelled }]);
    await zone.until('it is checked', () => isChecking);
    void objects.write([{ type: 'delete', kind: 'Secret', object: secret()! }]);
    await zone.until('it is deleted', () => secret() === undefined);
    await zone.until('it is created again', () => secret() !== undefined);
  });
});

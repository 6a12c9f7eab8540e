// The ports of a pod behind a Service.

import assert from 'node:assert/strict';
import type { Container, Pod } from 'kubernetes-types/core/v1.d.ts';
import { backendOf } from '../../../../actors/zone/replication/endpoints/endpoint.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const named = (name: string, containerPort: number, more: Partial<Container> = {}): Container => ({
  name,
  ports: [{ name, containerPort }],
  ...more,
});

describe('the named port of a Service', () => {
  it('is found in sidecars too, after the main containers, and not in other init containers', () => {
    const pod: Pod = {
      spec: {
        initContainers: [
          named('proxy', 8443, { restartPolicy: 'Always' }),
          named('web', 1, { restartPolicy: 'Always' }),
          named('setup', 2),
        ],
        containers: [named('web', 8080)],
      },
      status: { podIP: '10.1.0.2' },
    };
    const portOf = (targetPort: string): number | undefined => {
      const service: Stored<'Service'> = asStored({ spec: { ports: [{ port: 80, targetPort }] } });
      return backendOf(service, asStored(pod), undefined, '10.244.1.2')?.ports[0]?.port;
    };
    assert.deepEqual(['proxy', 'web', 'setup'].map(portOf), [8443, 8080, undefined]);
  });
});

// Variables from ConfigMaps, Secrets, resources and Services, with the sentences that Kubernetes has for what is missing.

import assert from 'node:assert/strict';
import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { containerCommand } from '../../../../actors/node/containers/manifest/container-environment.ts';
import { serviceVariables } from '../../../../actors/node/containers/manifest/service-variables.ts';
import { valueOf } from './driver-compliance.ts';
import { createStoredObjects, type StoredObjects } from './stored-objects.ts';
import { asStored } from '../../../stored-objects.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('containers/container-environment', () => {
  let objects: StoredObjects;
  beforeEach(async () => {
    objects = createStoredObjects();
    await objects.put('ConfigMap', {
      metadata: { name: 'settings' },
      data: { COLOUR: 'red', 'a=b': 'x' },
    });
    await objects.put('Secret', { metadata: { name: 'keys' }, data: { word: base64('open') } });
  });
  afterEach(() => objects.close());

  const build = (container: Partial<Container>, spec: object = {}) => {
    const main = { name: 'main', ...container };
    const pod = asStored({
      metadata: { name: 'web', namespace: 'default' },
      spec: { containers: [main], ...spec },
    });
    return containerCommand(pod, main, {
      nodeName: 'node-a',
      hostIP: '127.70.3.1',
      api: '192.0.2.7:6443',
      sandbox: { address: '127.70.3.9', ports: [] },
      objects: objects.view,
    });
  };
  const environmentOf = (container: Partial<Container>, spec?: object) =>
    valueOf(build(container, spec)).environment;
  const refusalOf = (container: Partial<Container>): string => {
    const refused = build(container);
    assert.ok(!refused.ok);
    return refused.error.message;
  };

  it('does not describe the Service of the API to a Compose service', async () => {
    await objects.put('Service', {
      metadata: { name: 'kubernetes' },
      spec: { clusterIP: '10.96.0.1', ports: [{ port: 443 }] },
    });
    const hostFor = (labels: Record<string, string>): string | undefined =>
      serviceVariables(
        asStored({
          metadata: { name: 'web', namespace: 'default', labels },
          spec: { containers: [], enableServiceLinks: false },
        }),
        objects.view,
      )['KUBERNETES_SERVICE_HOST'];
    assert.equal(hostFor({}), '10.96.0.1');
    assert.equal(hostFor({ 'skein.dev/compose-project': 'shop' }), undefined);
  });

  it('gives the API address to pods that have a token for it', () => {
    const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
    const told = environmentOf({ volumeMounts: [{ name: 'token', mountPath }] });
    assert.equal(told['KUBERNETES_SERVICE_HOST'], '192.0.2.7');
    assert.equal(told['KUBERNETES_SERVICE_PORT'], '6443');
    assert.equal(environmentOf({})['KUBERNETES_SERVICE_HOST'], undefined);
  });

  it('takes single keys and whole objects, later ones over earlier ones', () => {
    const environment = environmentOf({
      envFrom: [
        { configMapRef: { name: 'settings' } },
        { prefix: 'MY_', secretRef: { name: 'keys' } },
      ],
      env: [
        { name: 'WORD', valueFrom: { secretKeyRef: { name: 'keys', key: 'word' } } },
        { name: 'BOTH', value: '$(COLOUR)-$(WORD)-$(MY_word)' },
        { name: 'COLOUR', valueFrom: { configMapKeyRef: { name: 'settings', key: 'COLOUR' } } },
      ],
    });
    assert.equal(environment['BOTH'], 'red-open-open');
    assert.equal(environment['a=b'], undefined);
  });

  it('reports missing sources with Kubernetes’ messages, unless they are optional', () => {
    const key = (name: string, optional: boolean) => ({
      env: [{ name: 'X', valueFrom: { configMapKeyRef: { name, key: 'none', optional } } }],
    });
    assert.equal(refusalOf(key('absent', false)), 'configmap "absent" not found');
    assert.equal(
      refusalOf(key('settings', false)),
      "couldn't find key none in ConfigMap default/settings",
    );
    assert.equal(
      refusalOf({ envFrom: [{ secretRef: { name: 'absent' } }] }),
      'secret "absent" not found',
    );
    assert.equal(environmentOf(key('absent', true))['X'], undefined);
    assert.equal(environmentOf(key('settings', true))['X'], undefined);
    const optional = { envFrom: [{ secretRef: { name: 'absent', optional: true } }] };
    assert.equal(environmentOf(optional)['X'], undefined);
  });

  it('exposes requests and limits in units of their divisor, and the node’s where there is no limit', async () => {
    await objects.put('Node', {
      metadata: { name: 'node-a' },
      status: { allocatable: { cpu: '3500m', memory: '8Gi' } },
    });
    const resources = { requests: { cpu: '250m', memory: '100Mi' }, limits: { memory: '150Mi' } };
    const told = (resource: string, divisor?: string): string | undefined => {
      const resourceFieldRef = { resource, ...(divisor === undefined ? {} : { divisor }) };
      return environmentOf({ resources, env: [{ name: 'X', valueFrom: { resourceFieldRef } }] })[
        'X'
      ];
    };
    assert.equal(told('requests.cpu'), '1');
    assert.equal(told('requests.cpu', '1m'), '250');
    assert.equal(told('limits.cpu'), '4');
    assert.equal(told('limits.memory'), String(150 * 2 ** 20));
    assert.equal(told('limits.memory', '100Mi'), '2');
    assert.equal(told('requests.memory', '1Mi'), '100');
  });

  it('sets variables for the Services of the namespace, unless service links are disabled', async () => {
    const ports = [
      { name: 'http', port: 80 },
      { port: 53, protocol: 'UDP' },
    ];
    await objects.put('Service', {
      metadata: { name: 'my-web' },
      spec: { clusterIP: '10.96.0.7', ports },
    });
    await objects.put('Service', {
      metadata: { name: 'headless' },
      spec: { clusterIP: 'None', ports },
    });
    const env = [{ name: 'URL', value: 'http://$(MY_WEB_SERVICE_HOST)' }];
    const environment = environmentOf({ env });
    const ofService = Object.entries(environment).filter(([name]) => name.startsWith('MY_WEB'));
    assert.deepEqual(Object.fromEntries(ofService), {
      MY_WEB_SERVICE_HOST: '10.96.0.7',
      MY_WEB_SERVICE_PORT: '80',
      MY_WEB_SERVICE_PORT_HTTP: '80',
      MY_WEB_PORT: 'tcp://10.96.0.7:80',
      MY_WEB_PORT_80_TCP: 'tcp://10.96.0.7:80',
      MY_WEB_PORT_80_TCP_PROTO: 'tcp',
      MY_WEB_PORT_80_TCP_PORT: '80',
      MY_WEB_PORT_80_TCP_ADDR: '10.96.0.7',
      MY_WEB_PORT_53_UDP: 'udp://10.96.0.7:53',
      MY_WEB_PORT_53_UDP_PROTO: 'udp',
      MY_WEB_PORT_53_UDP_PORT: '53',
      MY_WEB_PORT_53_UDP_ADDR: '10.96.0.7',
    });
    assert.equal(environment['URL'], 'http://10.96.0.7');
    assert.equal(environment['HEADLESS_SERVICE_HOST'], undefined);
    const alone = environmentOf({ env }, { enableServiceLinks: false });
    assert.equal(alone['URL'], 'http://$(MY_WEB_SERVICE_HOST)');
  });
});

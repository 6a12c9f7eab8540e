// Pods are scraped that ask for it, or that a monitor chooses, at the port that they mean.

import assert from 'node:assert/strict';
import { scrapeTargets } from '../../../../../actors/node/metrics/scrape/scrape-targets.ts';
import type { PodScrapeAddress } from '../../../../../actors/node/metrics/scrape/scrape-targets.ts';
import type { KindId, KubernetesObject } from '../../../../../actors/kinds/kinds.ts';
import { labelValue } from '../../../../../actors/promql/labels.ts';

type Objects = Partial<Record<string, readonly KubernetesObject[]>>;

const pod = (annotations: Record<string, string>, ports: readonly object[] = []) => ({
  metadata: { name: 'web-0', namespace: 'shop', uid: 'u1', labels: { app: 'web' }, annotations },
  spec: { nodeName: 'one', containers: [{ name: 'log' }, { name: 'main', ports }] },
});

function plan(objects: Objects, place: Partial<PodScrapeAddress> = {}) {
  const view = {
    kinds: () => ({ stored: (kind: string) => objects[kind] }),
    get: () => ({ metadata: { uid: 'uid-of-shop' } }),
    list: (kind: KindId) => objects[kind] ?? [],
    podsOnNode: () => objects['Pod'] ?? [],
  } as unknown as Parameters<typeof scrapeTargets>[1];
  const placed = { address: '10.0.0.7', portFor: (port: number) => port, ...place };
  return scrapeTargets('one', view, () => placed);
}

function targets(objects: Objects, place: Partial<PodScrapeAddress> = {}) {
  return plan(objects, place).targets.map(({ labels, address, name }) => {
    const { host, port, path, isTls } = address;
    return {
      name,
      url: `${isTls ? 'https' : 'http'}://${host}:${port}${path}`,
      job: labelValue(labels, 'job'),
      container: labelValue(labels, 'container'),
    };
  });
}

const asks = (more: Record<string, string> = {}) => ({ 'prometheus.io/scrape': 'true', ...more });

describe('targets of scrapes', () => {
  it('are pods with the annotation, at the port that it names', () => {
    const said = asks({
      'prometheus.io/port': '9100',
      'prometheus.io/path': 'stats?all',
      'prometheus.io/scheme': 'https',
    });
    assert.deepEqual(targets({ Pod: [pod(said), pod({})] }), [
      {
        name: 'shop/web-0:9100',
        url: 'https://10.0.0.7:9100/stats?all',
        job: 'web',
        container: '',
      },
    ]);
  });

  it('have the port named metrics, or the first one, and never one of a neighbour', () => {
    const ports = [{ containerPort: 80 }, { name: 'metrics', containerPort: 81 }];
    assert.equal(targets({ Pod: [pod(asks(), ports)] })[0]?.url, 'http://10.0.0.7:81/metrics');
    const [one] = targets({ Pod: [pod(asks(), ports.slice(0, 1))] });
    assert.deepEqual([one?.url, one?.container], ['http://10.0.0.7:80/metrics', 'main']);
    assert.deepEqual(targets({ Pod: [pod(asks())] }), []);
    const foreign = pod(asks({ 'prometheus.io/port': '22' }), ports);
    assert.deepEqual(targets({ Pod: [foreign] }, { portFor: () => undefined }), []);
  });

  it('are those that PodMonitors and ServiceMonitors choose', () => {
    const ports = [{ name: 'http', containerPort: 80 }];
    const monitor = (name: string, spec: object, namespace = 'shop') => ({
      metadata: { name, namespace },
      spec,
    });
    const selector = { matchLabels: { app: 'web' } };
    const objects = {
      Pod: [pod({}, ports)],
      Service: [
        {
          metadata: { name: 'front', namespace: 'shop', labels: { app: 'web' } },
          spec: {
            selector: { app: 'web' },
            ports: [{ name: 'web', port: 8080, targetPort: 'http' }],
          },
        },
        { metadata: { name: 'other', labels: { app: 'web' } }, spec: { selector: { app: 'db' } } },
      ],
      'podmonitors.monitoring.coreos.com': [
        monitor('pods', {
          selector,
          // No label of the pod, although every object in JavaScript has one.
          jobLabel: 'constructor',
          namespaceSelector: { matchNames: [] },
          podMetricsEndpoints: [{ port: 'http', params: { a: ['b'] } }],
        }),
        monitor('elsewhere', { selector, podMetricsEndpoints: [{ port: 'http' }] }, 'bank'),
      ],
      'servicemonitors.monitoring.coreos.com': [
        monitor(
          'services',
          { selector, namespaceSelector: { any: true }, endpoints: [{ port: 'web', path: '/m' }] },
          'monitoring',
        ),
      ],
    };
    const found = targets(objects).map(({ url, job }) => [url, job]);
    assert.deepEqual(found, [
      ['http://10.0.0.7:80/metrics?a=b', 'shop/pods'],
      ['http://10.0.0.7:80/m', 'front'],
    ]);
  });

  const monitored = (...specs: readonly object[]) =>
    plan({
      Pod: [pod({})],
      'podmonitors.monitoring.coreos.com': specs.map((spec, at) => ({
        metadata: { name: `m${at}`, namespace: 'shop' },
        spec: { selector: {}, ...spec },
      })),
    });
  const endpoints = (count: number, path = '/') => ({
    podMetricsEndpoints: Array.from({ length: count }, (_, at) => ({ portNumber: at + 1, path })),
  });

  it('are found although another monitor is malformed or too large, which is reported', () => {
    for (const [spec, why] of [
      [{ podMetricsEndpoints: 7 }, /not a list/],
      [{ podMetricsEndpoints: [null] }, /invalid form/],
      [{ podMetricsEndpoints: [{ port: '80', params: { a: 'b' } }] }, /invalid params.a/],
      [{ podMetricsEndpoints: [{ port: '80', path: 7 }] }, /invalid path/],
      [{ selector: { matchExpressions: [{ key: {}, operator: 'Exists' }] } }, /selector/],
      [endpoints(1_001), /limit is 1000/],
      [endpoints(1, '/'.repeat(4_097)), /limit is 4096/],
    ] as const) {
      const { targets: found, problems } = monitored(spec, endpoints(1, '/'.repeat(4_096)));
      assert.equal(found.length, 1);
      assert.match(problems[0]!.sentence, /^PodMonitor shop\/m0 is ignored: /);
      assert.match(problems[0]!.sentence, why);
    }
  });

  it('are limited for each pod', () => {
    assert.deepEqual(monitored(endpoints(50)).problems, []);
    const { targets: found, problems } = monitored(endpoints(51));
    assert.equal(found.length, 50);
    assert.match(problems[0]!.sentence, /shop\/web-0 .* limit is 50/);
    const many = monitored(...Array.from({ length: 1_001 }, () => endpoints(1)));
    assert.match(many.problems[0]!.sentence, /limit is 2000/);
  });
});

// What the application page derives from objects: URLs, chart lines and axes, revisions and volumes.

import { deepEqual, equal } from 'node:assert/strict';
import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { addressesOf, servicesOf } from '../../../cli/dashboard/application/addresses.ts';
import {
  FORMATS,
  RANGES,
  resourceCharts,
  stepsOf,
  ticksOf,
} from '../../../cli/dashboard/application/charts.ts';
import { mountsOf } from '../../../cli/dashboard/application/configuration.ts';
import { revisionsOf } from '../../../cli/dashboard/application/revisions.ts';
import type { Controller, Pod } from '../../../cli/dashboard/objects.ts';
import type { Routing } from '../../../cli/dashboard/urls.ts';
import { workloadsOf, type Workload } from '../../../cli/dashboard/workloads.ts';

const metadata = { name: 'web', namespace: 'shop', uid: 'u' };

function workloadWith(spec: object, pods: readonly Pod[] = []): Workload {
  const template = { metadata: { labels: { app: 'web', tier: 'front' } }, spec };
  const controller: Controller = { metadata, spec: { template } };
  return workloadsOf({ pods, controllers: { StatefulSet: [controller] } }, () => 'well')[0]!;
}

/** Links are in angle brackets. */
const urlsOf = (routing: Partial<Routing>, service: Service = { metadata }): readonly string[] =>
  addressesOf([service], { ingresses: [], routes: [], gateways: [], ...routing }).map(
    ({ url, isLink }) => (isLink ? `<${url}>` : url),
  );

describe('the addresses of an application', () => {
  it('are those of the Services that select its pods', () => {
    const selectors = [{ app: 'web' }, { app: 'web', tier: 'back' }, {}];
    const all = selectors.map((selector) => ({ spec: { selector } }));
    deepEqual(servicesOf(workloadWith({}), all), [all[0]]);
  });

  it('include the paths of Ingresses, and are links only if a browser can open them', () => {
    const rule = (host: string, path: string, name = 'web') => ({
      host,
      http: { paths: [{ path, pathType: 'Prefix', backend: { service: { name } } }] },
    });
    const ingress: Ingress = {
      metadata,
      spec: {
        tls: [{ hosts: ['*.shop.test'] }],
        defaultBackend: { service: { name: 'web' } },
        rules: [
          rule('www.shop.test', '/'),
          rule('plain.test', '/api'),
          rule('plain.test', '/cart', 'cart'),
          rule('*.shop.test', '/'),
          rule('plain.test', '/v(1|2)'),
          rule('plain.test', '@evil.test'),
        ],
      },
      status: { loadBalancer: { ingress: [{ ip: '2001:db8::1' }] } },
    };
    deepEqual(urlsOf({ ingresses: [ingress] }), [
      '<https://www.shop.test>',
      '<http://plain.test/api>',
      'https://*.shop.test',
      'http://plain.test/v(1|2)',
      'http://plain.test@evil.test',
      '<http://[2001:db8::1]>',
    ]);
  });

  it("include HTTPRoutes, with the scheme and port of their Gateway's listeners", () => {
    const rules = [
      { matches: [{ path: { value: '/v2' } }], backendRefs: [{ name: 'web' }] },
      { backendRefs: [{ name: 'web', namespace: 'bank' }] },
    ];
    const parentRefs = [{ name: 'front', namespace: 'edge' }];
    const routes = [{ metadata, spec: { parentRefs, hostnames: ['a.shop.test'], rules } }];
    const listeners = [
      { name: 'http', port: 80, protocol: 'HTTP' },
      { name: 'https', port: 443, protocol: 'HTTPS', hostname: '*.shop.test' },
      { name: 'inner', port: 8080, protocol: 'HTTP' },
      { name: 'other', port: 8443, protocol: 'HTTPS', hostname: 'bank.test' },
    ];
    const gateways = [{ metadata: parentRefs[0]!, spec: { listeners } }];
    deepEqual(urlsOf({ routes, gateways }), [
      '<https://a.shop.test/v2>',
      '<http://a.shop.test:8080/v2>',
    ]);
    deepEqual(urlsOf({ routes }), ['<http://a.shop.test/v2>']);
  });

  it('include the ports of load balancers', () => {
    const ports = [{ port: 443 }, { port: 3000, name: 'http-ui' }, { port: 5432 }];
    const status = { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } };
    deepEqual(urlsOf({}, { metadata, spec: { ports }, status }), [
      '<https://192.0.2.7>',
      '<http://192.0.2.7:3000>',
      'tcp://192.0.2.7:5432',
    ]);
  });
});

describe('the charts of an application', () => {
  it("show a pod's request, and its limit only if every container has one", () => {
    const containers = [
      { name: 'a', resources: { requests: { cpu: '250m' }, limits: { cpu: '1', memory: '64Mi' } } },
      { name: 'b', resources: { limits: { memory: '64Mi' } } },
    ];
    const bounds = resourceCharts(workloadWith({ containers }), 30).map(({ lines }) =>
      lines.flatMap(({ label, source }) => (typeof source === 'number' ? [label, source] : [])),
    );
    deepEqual(bounds, [['request', 0.25], ['request', 2 ** 27, 'limit', 2 ** 27], []]);
  });

  it('have round values with units on their axes', () => {
    const axis = (unit: keyof typeof FORMATS, most: number): string =>
      ticksOf(unit, most).slice(1).map(FORMATS[unit]).join(', ');
    equal(axis('bytes', 200 * 2 ** 20), '64 MiB, 128 MiB, 192 MiB, 256 MiB');
    equal(axis('cores', 1.2), '500 mCPU, 1 CPU, 1.5 CPU');
    equal(axis('seconds', 0.07), '20 ms, 40 ms, 60 ms, 80 ms');
    equal(axis('percent', 0), '0.5 %, 1 %');
  });

  it('have whole steps in every time range, the last of which is recent', () => {
    for (const seconds of RANGES.values()) {
      const { start, step, count } = stepsOf(seconds, 9_000_029_000);
      deepEqual([start + (count - 1) * step, count % 1, step % 1], [9_000_000, 0, 0]);
    }
  });
});

describe('the revisions of an application', () => {
  it('say what each one changed', () => {
    const stored = (revision: number, image: string, env: readonly object[], uid = 'u') => ({
      metadata: { ownerReferences: [{ kind: 'StatefulSet', name: 'web', uid }] },
      revision,
      data: {
        spec: {
          template: { $patch: 'replace', spec: { containers: [{ name: 'main', image, env }] } },
        },
      },
    });
    const [level, mode] = [
      { name: 'LEVEL', value: 'info' },
      { name: 'MODE', value: 'fast' },
    ];
    const all = [
      stored(2, 'web:2', [mode]),
      stored(1, 'web:1', [level, mode]),
      stored(7, 'x', [], 'other'),
    ];
    deepEqual(
      revisionsOf({ metadata }, all).map(({ number, isCurrent, changes }) => [
        number,
        isCurrent,
        ...changes.map(({ field, before, after }) => `${field} ${before} ${after}`),
      ]),
      [
        [2, true, 'main.image web:1 web:2', 'main.env.LEVEL info undefined'],
        [1, false, 'main.image undefined web:1'],
      ],
    );
  });
});

describe('the volumes of an application', () => {
  it("include the claims of a StatefulSet's pods", () => {
    const ownerReferences = [{ kind: 'StatefulSet', name: 'web', uid: 'u', controller: true }];
    const pods = ['web-0', 'web-1'].map((name) => ({
      metadata: { name, namespace: 'shop', ownerReferences },
      spec: {
        nodeName: 'a',
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } }],
      },
    }));
    const volumeMounts = [
      { name: 'data', mountPath: '/data' },
      { name: 'tmp', mountPath: '/tmp' },
    ];
    const workload = workloadWith({ volumes: [{ name: 'tmp', emptyDir: {} }] }, pods);
    deepEqual(
      mountsOf(workload, { name: 'main', volumeMounts }).map(({ name, text, sources = [] }) => [
        name,
        text,
        ...sources.map((source) => source.name),
      ]),
      [
        ['/data', '', 'data-web-0', 'data-web-1'],
        ['/tmp', 'temporary directory'],
      ],
    );
  });
});

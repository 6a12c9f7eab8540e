// `$(NAME)`, as Kubernetes expands it; environments and commands of containers.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { containerCommand } from '../../../../actors/node/containers/manifest/container-environment.ts';
import { hostnameOf } from '../../../../actors/node/containers/manifest/pod-hostname.ts';
import { expandVariables } from '../../../../actors/node/containers/manifest/variable-expansion.ts';
import { valueOf } from './driver-compliance.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const known = { VAR_A: 'A', VAR_B: 'B', VAR_EMPTY: '', 'dotted.name': 'D' };

// Inputs and outputs of the kind that Kubernetes documents for its own expansion.
const table: readonly (readonly [string, string])[] = [
  ['$(VAR_A)', 'A'],
  ['___$(VAR_B)___', '___B___'],
  ['$(VAR_A)$(VAR_B)', 'AB'],
  ['$(VAR_EMPTY)', ''],
  ['$(dotted.name)', 'D'],
  ['$(UNKNOWN)', '$(UNKNOWN)'],
  ['$$(VAR_A)', '$(VAR_A)'],
  ['$$$(VAR_A)', '$A'],
  ['$$$$(VAR_A)', '$$(VAR_A)'],
  ['$VAR_A', '$VAR_A'],
  ['$(VAR_A', '$(VAR_A'],
  ['foo$$bar', 'foo$bar'],
  ['ends in $', 'ends in $'],
  ['$()', '$()'],
  ['$(constructor)', '$(constructor)'],
  ['', ''],
];

describe('variable expansion', () => {
  for (const [input, output] of table) {
    it(`turns ${JSON.stringify(input)} into ${JSON.stringify(output)}`, () => {
      assert.equal(expandVariables(input, known), output);
    });
  }

  it('changes nothing in a text without a dollar sign', async () => {
    await fc.assert(
      fc.property(fc.string(), (text) => {
        const plain = text.replaceAll('$', '');
        assert.equal(expandVariables(plain, known), plain);
      }),
    );
  });

  it('gives back any text whose dollar signs were doubled', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom('$', '(', ')', 'A', '_') }), (text) => {
        assert.equal(expandVariables(text.replaceAll('$', '$$$$'), known), text);
      }),
    );
  });
});

describe('the environment of a container', () => {
  const pod: Stored<'Pod'> = {
    metadata: {
      name: 'web-1',
      namespace: 'shop',
      uid: 'u-1',
      labels: { app: 'web', 'skein.dev/x': 'y' },
      annotations: { note: 'n' },
    },
    spec: { containers: [], nodeName: 'node-a', serviceAccountName: 'robot' },
  };
  const ports = [
    { name: 'http', containerPort: 80, servedPort: 31_000 },
    { name: '', containerPort: 9090, servedPort: 31_001 },
    { name: 'my-port', containerPort: 81, servedPort: 31_002 },
  ];
  const place = {
    nodeName: 'node-a',
    hostIP: '127.70.3.1',
    sandbox: { address: '127.70.3.9', ports },
    objects: { get: () => undefined, list: () => [] },
  };
  const build = (container: object): ReturnType<typeof containerCommand> =>
    containerCommand(pod, { name: 'main', ...container }, place);

  it('is refused above 8 MiB, however few variables it takes to get there', () => {
    const doubling = (count: number) =>
      Array.from({ length: count }, (_, n) => ({
        name: `V${n}`,
        value: n === 0 ? 'x' : `$(V${n - 1})$(V${n - 1})`,
      }));
    assert.equal(valueOf(build({ env: doubling(22) })).environment['V21']!.length, 2 ** 21);
    const args = Array.from({ length: 1_000 }, () => '$(V21)');
    for (const container of [
      { env: doubling(24) },
      { env: doubling(200) },
      { env: doubling(22), args },
    ]) {
      const built = build(container);
      assert.match(built.ok ? '' : built.error.message, /exceed 8 MiB/);
    }
  });

  it('gives the pod its name, its address and the ports to bind', () => {
    const { environment } = valueOf(build({}));
    assert.deepEqual(environment, {
      HOSTNAME: 'web-1',
      SKEIN_POD_IP: '127.70.3.9',
      SKEIN_PORT_HTTP: '31000',
      SKEIN_PORT_9090: '31001',
      SKEIN_PORT_MY_PORT: '31002',
    });
  });

  const fields: readonly (readonly [string, string])[] = [
    ['metadata.name', 'web-1'],
    ['metadata.namespace', 'shop'],
    ['metadata.uid', 'u-1'],
    ["metadata.labels['app']", 'web'],
    ["metadata.labels['skein.dev/x']", 'y'],
    ["metadata.labels['none']", ''],
    ["metadata.annotations['note']", 'n'],
    ['spec.nodeName', 'node-a'],
    ['spec.serviceAccountName', 'robot'],
    ['status.podIP', '127.70.3.9'],
    ['status.hostIP', '127.70.3.1'],
  ];
  for (const [fieldPath, value] of fields) {
    it(`takes ${fieldPath} into a variable`, () => {
      const env = [{ name: 'X', valueFrom: { fieldRef: { fieldPath } } }];
      assert.equal(valueOf(build({ env })).environment['X'], value);
    });
  }

  it('expands variables from those before them, and command and arguments from all', () => {
    const env = [
      { name: 'FIRST', value: '1-$(SECOND)' },
      { name: 'SECOND', value: '2-$(FIRST)' },
      { name: 'URL', value: 'http://$(SKEIN_POD_IP):$(SKEIN_PORT_HTTP)' },
    ];
    const { command, args, environment } = valueOf(
      build({ env, command: ['serve', '$(URL)'], args: ['$(SECOND)', '$$(SECOND)'] }),
    );
    assert.equal(environment['SECOND'], '2-1-$(SECOND)');
    assert.deepEqual(command, ['serve', 'http://127.70.3.9:31000']);
    assert.deepEqual(args, ['2-1-$(SECOND)', '$(SECOND)']);
  });

  it('refuses fields that no variable can be taken from', () => {
    const env = [{ name: 'X', valueFrom: { fieldRef: { fieldPath: 'spec.x' } } }];
    const unknown = build({ env });
    assert.ok(!unknown.ok && unknown.error.message.includes('"spec.x"'));
  });

  it('truncates hostnames to the system limit', () => {
    const long = asStored({ metadata: { name: `${'a'.repeat(62)}-${'b'.repeat(20)}` } });
    assert.equal(hostnameOf(long), 'a'.repeat(62));
  });
});

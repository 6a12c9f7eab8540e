// Which devices the claims of a pod get on a node, as Kubernetes' allocator decides, and what is said when they get none.

import assert from 'node:assert/strict';
import type {
  AllocationResult,
  DeviceTaintRule,
} from '../../../../../actors/kinds/resource/device-kinds.ts';
import { allocate } from '../../../../../actors/zone/scheduling/devices/allocation.ts';
import { createPools } from '../../../../../actors/zone/scheduling/devices/pools.ts';
import { claim, deviceClass, DRIVER, gpu, slice, desired } from './devices.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../../stored-objects.ts';

interface Case {
  readonly says: string;
  readonly slices?: readonly Stored<'ResourceSlice'>[];
  readonly claims?: readonly Stored<'ResourceClaim'>[];
  readonly classes?: readonly Stored<'DeviceClass'>[];
  readonly rules?: readonly DeviceTaintRule[];
  /** Names of devices that others have. */
  readonly used?: readonly string[];
  /** `CLAIM/REQUEST=DEVICE`, or the reason. */
  readonly expected: string;
}

const NODE = { name: 'n', labels: { rack: 'r1' } };
const two = [slice([gpu('a'), gpu('b')])];
const numa = (value: number) => ({ attributes: { numa: { int: value } } });
const size = (value: string) => ({ capacity: { memory: { value } } });
const request = (name: string, more: object = {}) => ({ name, exactly: desired(more) });
const selecting = (expression: string) => ({ selectors: [{ cel: { expression } }] });
const ANY = `${DRIVER}/numa`;
const broken = { taints: [{ key: 'broken', value: 'yes', effect: 'NoSchedule' }] };

function outcome({ slices = two, claims = [claim('x')], classes, rules, used = [] }: Case) {
  const known = classes ?? [deviceClass()];
  const inUse = new Set(used.map((name) => `${DRIVER}/n/${name}`));
  return allocate(claims, createPools(slices, rules?.map(asStored))(NODE), {
    deviceClass: (name) => known.find(({ metadata }) => metadata?.name === name),
    isInUse: (key) => inUse.has(key),
  });
}

function textOf(of: Case): string {
  const found = outcome(of);
  if (!found.ok) return found.why;
  const results = [...found.results].flatMap(([{ metadata }, { devices }]) =>
    (devices?.results ?? []).map((one) => `${metadata?.name}/${one.request}=${one.device}`),
  );
  return results.join(' ');
}

const CASES: readonly Case[] = [
  { says: 'a free device is given', expected: 'x/gpu=a' },
  { says: 'a device that others have is not', used: ['a'], expected: 'x/gpu=b' },
  {
    says: 'nothing is left',
    used: ['a', 'b'],
    expected: 'resourceclaim "x": request gpu needs 1: 2 of class gpu match, 0 free',
  },
  {
    says: 'a claim gets as many as it asks for',
    claims: [claim('x', { requests: [request('gpu', { count: 2 })] })],
    expected: 'x/gpu=a x/gpu=b',
  },
  {
    says: 'all or none of the claims of a pod are fulfilled',
    claims: [claim('x'), claim('y', { requests: [request('gpu', { count: 2 })] })],
    expected: 'resourceclaim "x": no combination of free devices satisfies the claim',
  },
  {
    says: 'two claims get different devices',
    claims: [claim('x'), claim('y')],
    expected: 'x/gpu=a y/gpu=b',
  },
  {
    says: 'a class selects',
    classes: [deviceClass('gpu', 'device.driver == "other.example.com"')],
    expected: 'resourceclaim "x": request gpu needs 1: 0 of class gpu match, 0 free',
  },
  {
    says: 'a class must exist',
    classes: [],
    expected: 'resourceclaim "x", request gpu: device class gpu does not exist',
  },
  {
    says: 'a request selects among the devices of its class',
    slices: [slice([gpu('a', size('10Gi')), gpu('b', size('40Gi'))])],
    claims: [
      claim('x', {
        requests: [
          request(
            'gpu',
            selecting(`device.capacity["${DRIVER}"].memory.isGreaterThan(quantity("20Gi"))`),
          ),
        ],
      }),
    ],
    expected: 'x/gpu=b',
  },
  {
    says: 'a selector that asks for what a device does not have is told',
    claims: [
      claim('x', {
        requests: [request('gpu', selecting(`device.attributes["${DRIVER}"].numa == 1`))],
      }),
    ],
    expected: 'resourceclaim "x", request gpu: selector #0: CEL runtime error: no such key: numa',
  },
  {
    says: 'a wanted capacity is a lower bound',
    slices: [slice([gpu('a', size('10Gi')), gpu('b', size('40Gi'))])],
    claims: [
      claim('x', { requests: [request('gpu', { capacity: { requests: { memory: '11Gi' } } })] }),
    ],
    expected: 'x/gpu=b',
  },
  {
    says: 'devices with one value are found together, though the first ones differ',
    slices: [slice([gpu('a', numa(0)), gpu('b', numa(1)), gpu('c', numa(1))])],
    claims: [
      claim('x', {
        requests: [request('gpu', { count: 2 })],
        constraints: [{ matchAttribute: ANY }],
      }),
    ],
    expected: 'x/gpu=b x/gpu=c',
  },
  {
    says: 'a constraint holds for the requests that it names',
    slices: [slice([gpu('a', numa(0)), gpu('b', numa(1)), gpu('c', numa(0))])],
    claims: [
      claim('x', {
        requests: [request('one'), request('free'), request('other')],
        constraints: [{ requests: ['one', 'other'], matchAttribute: ANY }],
      }),
    ],
    expected: 'x/one=a x/free=b x/other=c',
  },
  {
    says: 'devices without the attribute do not match each other',
    claims: [
      claim('x', {
        requests: [request('gpu', { count: 2 })],
        constraints: [{ matchAttribute: ANY }],
      }),
    ],
    expected: 'resourceclaim "x": no combination of free devices satisfies the claim',
  },
  {
    says: 'devices with different values are found as well',
    slices: [slice([gpu('a', numa(0)), gpu('b', numa(0)), gpu('c', numa(1))])],
    claims: [
      claim('x', {
        requests: [request('gpu', { count: 2 })],
        constraints: [{ distinctAttribute: ANY }],
      }),
    ],
    expected: 'x/gpu=a x/gpu=c',
  },
  {
    says: 'all devices are given together',
    claims: [claim('x', { requests: [request('gpu', { allocationMode: 'All' })] })],
    expected: 'x/gpu=a x/gpu=b',
  },
  {
    says: 'all are not given while one is in use',
    claims: [claim('x', { requests: [request('gpu', { allocationMode: 'All' })] })],
    used: ['b'],
    expected: 'resourceclaim "x": request gpu needs all: 2 of class gpu match, 1 free',
  },
  {
    says: 'none are not all',
    slices: [],
    claims: [claim('x', { requests: [request('gpu', { allocationMode: 'All' })] })],
    expected: 'resourceclaim "x": request gpu needs all: 0 of class gpu match, 0 free',
  },
  {
    says: 'the first alternative that works is taken',
    slices: [slice([gpu('a', size('10Gi')), gpu('b', size('10Gi'))])],
    claims: [
      claim('x', {
        requests: [
          {
            name: 'gpu',
            firstAvailable: [
              { name: 'large', ...desired({ capacity: { requests: { memory: '40Gi' } } }) },
              { name: 'small', ...desired({ count: 2 }) },
            ],
          },
        ],
      }),
    ],
    expected: 'x/gpu/small=a x/gpu/small=b',
  },
  {
    says: 'a tainted device is left alone',
    slices: [slice([gpu('a', broken), gpu('b')])],
    expected: 'x/gpu=b',
  },
  {
    says: 'a device that a rule taints is left alone',
    rules: [
      { spec: { deviceSelector: { driver: DRIVER, device: 'a' }, taint: broken.taints[0]! } },
    ],
    expected: 'x/gpu=b',
  },
  {
    says: 'a rule taints nothing without a selector, and nothing of other pools',
    rules: [
      { spec: { taint: broken.taints[0]! } },
      { spec: { deviceSelector: { pool: 'other' }, taint: broken.taints[0]! } },
    ],
    expected: 'x/gpu=a',
  },
  {
    says: 'a tainted device goes to whoever tolerates it',
    slices: [slice([gpu('a', broken), gpu('b')])],
    claims: [
      claim('x', {
        requests: [request('gpu', { tolerations: [{ key: 'broken', operator: 'Exists' }] })],
      }),
    ],
    expected: 'x/gpu=a',
  },
  {
    says: 'an administrator sees devices that others use',
    used: ['a', 'b'],
    claims: [claim('x', { requests: [request('gpu', { adminAccess: true, count: 2 })] })],
    expected: 'x/gpu=a x/gpu=b',
  },
  {
    says: 'devices of another node are none',
    slices: [slice([gpu('a')], { nodeName: 'other' })],
    expected: 'resourceclaim "x": request gpu needs 1: 0 of class gpu match, 0 free',
  },
  {
    says: 'a pool is not used before all of its slices are there',
    slices: [slice([gpu('a')], { pool: { name: 'n', generation: 2, resourceSliceCount: 2 } })],
    expected: 'resourceclaim "x": request gpu needs 1: 0 of class gpu match, 0 free',
  },
  {
    says: 'all devices are not known before all slices are there',
    slices: [slice([gpu('a')], { pool: { name: 'n', generation: 2, resourceSliceCount: 2 } })],
    claims: [claim('x', { requests: [request('gpu', { allocationMode: 'All' })] })],
    expected: `resourceclaim "x", request gpu asks for all devices, but pool ${DRIVER}/n is being updated: 1 of 2 slices exist`,
  },
  {
    says: 'only the newest generation of a pool counts',
    slices: [
      slice([gpu('a'), gpu('b')]),
      slice([gpu('c')], { pool: { name: 'n', generation: 2, resourceSliceCount: 1 } }, 'new'),
    ],
    expected: 'x/gpu=c',
  },
  {
    says: 'parts of a device that is shared by counters are not given',
    slices: [
      slice([
        gpu('a', { consumesCounters: [{ counterSet: 'a', counters: { m: { value: '1' } } }] }),
      ]),
    ],
    expected: 'resourceclaim "x": request gpu needs 1: 0 of class gpu match, 0 free',
  },
];

describe('the allocation of devices', () => {
  for (const one of CASES) {
    it(one.says, () => assert.equal(textOf(one), one.expected));
  }

  const only = (of: Omit<Case, 'says' | 'expected'>): AllocationResult => {
    const found = outcome({ says: '', expected: '', ...of });
    assert.ok(found.ok);
    return [...found.results.values()][0]!;
  };

  it('says on which nodes the devices can be used', () => {
    const term = { matchExpressions: [{ key: 'rack', operator: 'In', values: ['r1'] }] };
    const ofRack = slice([gpu('a')], { nodeSelector: { nodeSelectorTerms: [term] } });
    assert.deepEqual(only({ slices: [ofRack] }).nodeSelector, { nodeSelectorTerms: [term] });
    assert.equal(only({ slices: [slice([gpu('a')], { allNodes: true })] }).nodeSelector, undefined);
    const fields = [{ key: 'metadata.name', operator: 'In', values: ['n'] }];
    assert.deepEqual(only({}).nodeSelector, { nodeSelectorTerms: [{ matchFields: fields }] });
  });

  it('hands on the settings of the class, then those of the claim', () => {
    const opaque = (level: number) => ({ opaque: { driver: DRIVER, parameters: { level } } });
    const settled = deviceClass();
    settled.spec!.config = [opaque(1)];
    const asked = claim('x', {
      requests: [request('gpu')],
      config: [{ ...opaque(2), requests: ['gpu'] }],
    });
    assert.deepEqual(only({ classes: [settled], claims: [asked] }).devices?.config, [
      { ...opaque(1), source: 'FromClass', requests: ['gpu'] },
      { ...opaque(2), source: 'FromClaim', requests: ['gpu'] },
    ]);
  });

  it('ends also where there are very many combinations', () => {
    const devices = Array.from({ length: 60 }, (_, i) => gpu(`d${i}`, numa(i % 30)));
    const asked = claim('x', {
      requests: [request('gpu', { count: 20 })],
      constraints: [{ distinctAttribute: ANY }, { matchAttribute: `${DRIVER}/numa` }],
    });
    const found = outcome({ says: '', expected: '', slices: [slice(devices)], claims: [asked] });
    assert.ok(!found.ok);
  });
});

// Which of a machine's addresses is internal, and which are public.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import {
  addressChoiceSchema,
  addressesFor,
  choiceOf,
  familiesFor,
  followedChoice,
  inheritedPublicOf,
  renewChoice,
  SUCCESSION_TIMEOUT_MS,
  upgradedChoice,
  type AddressChoice,
  type MachineNetwork,
} from '../../../../../actors/peer/host/addresses/address-choice.ts';
import {
  firstChoice,
  type AddressOptions,
} from '../../../../../actors/peer/host/addresses/address-tracker.ts';
import { dataPaths } from '../../../../../actors/peer/host/host-data.ts';
import { addressSummary } from '../../../../../actors/peer/host/addresses/address-summary.ts';
import {
  presentAddress,
  type OwnAddresses,
} from '../../../../../actors/objects/routing/own-addresses.ts';

/** Each word is `LINK=ADDRESS` or `LINK=ADDRESS/32`. A star marks the source of a default route. */
function networkOf(text: string): MachineNetwork {
  const words = [...text.matchAll(/(\S+)=([^\s*/]+)(\/32)?(\*?)/g)];
  return {
    addresses: words.map(([, link, address, host]) => ({
      link: link!,
      address: address!,
      isHost: host !== undefined,
    })),
    defaults: words.flatMap(([, , address, , star]) => (star ? address! : [])),
  };
}

const FIRST: AddressChoice = { origin: 'default' };
const after = (choice: AddressChoice, text: string): AddressChoice =>
  renewChoice(networkOf(text), choice);
const joinedBy = (address: string, text: string): AddressChoice =>
  choiceOf(networkOf(text), address, 'cluster');
const addressesAt = (choice: AddressChoice, text: string): OwnAddresses =>
  addressesFor(networkOf(text), after(choice, text));

const CLOUD = 'eth0=203.0.113.2* eth0=2001:db8::2* eth1=10.0.0.2';

describe('the internal address', () => {
  for (const [machine, internal] of [
    [CLOUD, '203.0.113.2'],
    ['docker0=172.17.0.1 eth0=2001:db8::2*', '2001:db8::2'],
    ['eth1=10.0.0.2 eth0=2001:db8::2*', '2001:db8::2'],
    ['docker0=172.17.0.1 eth0=10.0.0.2', '10.0.0.2'],
    ['eth0=10.0.0.2 br-lan=192.168.1.5*', '192.168.1.5'],
  ] as const)
    it(`of a first peer with ${machine} is ${internal}`, () => {
      assert.equal(addressesAt(FIRST, machine).internal, internal);
    });

  it("waits for DHCP, and is not that of Docker's bridge meanwhile", () => {
    const waiting = after(FIRST, 'docker0=172.17.0.1');
    assert.equal(addressesAt(waiting, 'docker0=172.17.0.1').missing, '');
    assert.equal(addressesAt(waiting, 'docker0=172.17.0.1 eth0=10.0.0.2*').internal, '10.0.0.2');
  });

  it('moves to the new address of its interface, and not to another interface', () => {
    const choice = joinedBy('10.0.0.2', CLOUD);
    assert.equal(after(choice, 'eth0=203.0.113.2* eth1=10.0.0.9').address, '10.0.0.9');
    const down = after(choice, 'eth0=203.0.113.2*');
    const { internal, missing } = addressesAt(down, 'eth0=203.0.113.2*');
    assert.deepEqual([internal, missing], ['203.0.113.2', '10.0.0.2']);
    assert.equal(addressesAt(down, CLOUD).internal, '10.0.0.2');
  });

  it('stays while the machine has no address, and the API is then on loopback', () => {
    const addresses = addressesAt(joinedBy('10.0.0.2', CLOUD), '');
    assert.deepEqual([addresses.internal, presentAddress(addresses)], ['10.0.0.2', '127.0.0.1']);
  });

  it('is after an upgrade the one of 0.3.0, and the Node gets no public one', () => {
    const machine = 'eth0=10.0.0.2 eth1=203.0.113.2*';
    const { internal, detectedPublic } = addressesAt(upgradedChoice(networkOf(machine)), machine);
    assert.deepEqual([internal, detectedPublic], ['10.0.0.2', []]);
  });
});

/** The machine's addresses after each state in turn. The choice goes through its file, as at a restart. */
function history(first: AddressChoice, ...states: readonly string[]): readonly OwnAddresses[] {
  let choice = first;
  return states.map((state) => {
    const missingMs = state.includes('later') ? SUCCESSION_TIMEOUT_MS : 0;
    const text = JSON.stringify(renewChoice(networkOf(state), choice, missingMs));
    choice = addressChoiceSchema.parse(JSON.parse(text));
    return addressesFor(networkOf(state), choice);
  });
}

describe('a machine with further addresses', () => {
  const OWN = 'eth0=203.0.113.2/32';
  const FLOATING = 'eth0=198.51.100.9/32';
  const cases: readonly (readonly [string, readonly string[], readonly string[]])[] = [
    ['is installed with a floating one listed first', [`${FLOATING} ${OWN}*`], ['203.0.113.2']],
    [
      'gets a floating one that becomes the source of its route',
      [`${OWN}*`, `${FLOATING}* ${OWN}`],
      ['203.0.113.2', '203.0.113.2'],
    ],
    [
      'boots with the floating one before DHCP answers',
      [`${FLOATING} ${OWN}*`, `${FLOATING}* later`, `${FLOATING} ${OWN}*`],
      ['203.0.113.2', '203.0.113.2', '203.0.113.2'],
    ],
    [
      'sees a floating one for the first time at such a boot',
      [`${OWN}*`, FLOATING, `${FLOATING} ${OWN}*`],
      ['203.0.113.2', '198.51.100.9', '203.0.113.2'],
    ],
    [
      "follows DHCP, and not keepalived's secondary address",
      ['eth0=10.0.0.2* eth0=10.0.0.100', 'eth0=10.0.0.100*', 'eth0=10.0.0.100* eth0=10.0.0.7'],
      ['10.0.0.2', '10.0.0.2', '10.0.0.7'],
    ],
    [
      'returns from that address after a long outage of DHCP',
      [
        'eth0=10.0.0.2* eth0=10.0.0.100',
        'eth0=10.0.0.100* later',
        'eth0=10.0.0.100* eth0=10.0.0.2',
      ],
      ['10.0.0.2', '10.0.0.100', '10.0.0.2'],
    ],
    [
      'follows a new IPv6 prefix once the old one is gone',
      ['eth0=2001:db8:2::2* eth0=2001:db8:1::2', 'eth0=2001:db8:1::2* later'],
      ['2001:db8:2::2', '2001:db8:1::2'],
    ],
    [
      'gets a floating IPv6 address, which the kernel prefers',
      ['eth0=2001:db8::2*', 'eth0=2001:db8::99* eth0=2001:db8::2'],
      ['2001:db8::2', '2001:db8::2'],
    ],
    [
      'never takes its anchor address',
      ['eth0=10.10.0.5 eth0=203.0.113.2*', 'eth0=10.10.0.5 later'],
      ['203.0.113.2', '203.0.113.2'],
    ],
  ];
  for (const [name, states, expected] of cases)
    it(name, () => {
      assert.deepEqual(
        history(FIRST, ...states).map(({ internal }) => internal),
        expected,
      );
    });

  it('keeps its public address, also for the certificate, and is reachable at the floating one', () => {
    const lan = 'eth1=10.0.0.2/32 docker0=172.17.0.1';
    const [, now] = history(
      joinedBy('10.0.0.2', lan),
      `${OWN}* ${lan}`,
      `${FLOATING}* ${OWN} ${lan}`,
    );
    assert.deepEqual(now!.detectedPublic, ['203.0.113.2']);
    assert.deepEqual(now!.all, ['10.0.0.2', '203.0.113.2', '172.17.0.1']);
    assert.deepEqual(now!.reachable, ['10.0.0.2', '198.51.100.9', '203.0.113.2']);
  });

  it('keeps a /32 that 0.4.0 took for its public address, in any later order, until that is gone', () => {
    const lan = 'eth0=10.0.0.2*';
    const upgraded = (machine: string, stored = joinedBy('10.0.0.2', lan)): AddressChoice => ({
      ...after(stored, machine),
      inheritedPublic: inheritedPublicOf(networkOf(machine), stored),
    });
    const publicAt = (choice: AddressChoice, machine: string): readonly string[] =>
      addressesFor(networkOf(machine), upgraded(machine, choice)).detectedPublic;
    const choice = upgraded(`${OWN} ${lan}`);
    assert.deepEqual(publicAt(choice, `${FLOATING} ${lan} ${OWN}`), ['203.0.113.2']);
    assert.deepEqual(publicAt(choice, `${FLOATING} ${lan}`), []);
    assert.deepEqual(publicAt(upgraded(`${lan} ${OWN}`), `${OWN} ${lan}`), []);
  });

  it('follows a second machine to another network, but not to a floating address', () => {
    const network = networkOf(`${FLOATING}* ${OWN} eth1=10.0.0.2`);
    const followed = (source: string): string | undefined =>
      followedChoice(network, after(FIRST, `${OWN}*`), source).address;
    assert.deepEqual(['198.51.100.9', '10.0.0.2'].map(followed), ['203.0.113.2', '10.0.0.2']);
  });

  it('returns to an overlay interface, however long that was gone', () => {
    const [lan, overlay] = ['eth0=192.168.1.5*', 'tailscale0=100.64.0.5/32'];
    const states = history(joinedBy('100.64.0.5', overlay), `${lan} later`, `${lan} ${overlay}`);
    assert.deepEqual(
      states.map(({ internal, missing }) => [internal, missing]),
      [
        ['192.168.1.5', '100.64.0.5'],
        ['100.64.0.5', undefined],
      ],
    );
  });

  it('has its own address whenever that is present, in any order, with any route and after any outage', async () => {
    const floating = [
      'eth0=198.51.100.9/32',
      'eth0=198.51.100.10/32',
      'eth0=10.10.0.5',
      'eth0=203.0.113.100',
    ];
    const histories = fc.constantFrom(OWN, 'eth0=203.0.113.2').chain((own) => {
      const state = fc
        .tuple(fc.shuffledSubarray([own, ...floating]), fc.nat(5), fc.boolean())
        .map(([words, source, isLater]) =>
          [
            ...words.map((word, at) => (at === source ? `${word}*` : word)),
            isLater ? 'later' : '',
          ].join(' '),
        );
      const first = fc.shuffledSubarray([`${own}*`, ...floating], { minLength: 5 });
      return fc.tuple(first, fc.array(state, { maxLength: 12 }));
    });
    await fc.assert(
      fc.property(histories, ([first, later]) => {
        const states = [first.join(' '), ...later];
        for (const [at, { internal, all }] of history(FIRST, ...states).entries()) {
          assert.doesNotMatch(internal, /^198\.|^10\./);
          if (states[at]!.includes('=203.0.113.2'))
            assert.deepEqual([internal, all[0]], ['203.0.113.2', '203.0.113.2']);
        }
      }),
      { numRuns: 500 },
    );
  });
});

describe('the address of --internal-ip', () => {
  it('gives way to the route toward the cluster once the flag is removed', async () => {
    const dataDirectory = mkdtempSync(join(tmpdir(), 'skein-addresses-'));
    try {
      const { credentials, addresses } = dataPaths(dataDirectory);
      const stored = { address: '203.0.113.2', link: 'eth0', origin: 'flag', flag: '203.0.113.2' };
      for (const path of [credentials, addresses]) writeFileSync(path, JSON.stringify(stored));
      const { address, origin } = await firstChoice(networkOf(CLOUD), {
        dataDirectory,
      } as AddressOptions);
      assert.deepEqual([address, origin], ['203.0.113.2', 'default']);
    } finally {
      rmSync(dataDirectory, { recursive: true });
    }
  });
});

describe('the detected public addresses', () => {
  for (const [machine, internal, expected] of [
    [CLOUD, '10.0.0.2', ['203.0.113.2', '2001:db8::2']],
    [CLOUD, '203.0.113.2', []],
    [CLOUD, '2001:db8::2', ['203.0.113.2', '2001:db8::2']],
    ['eth0=2001:db8::2* eth1=10.0.0.2', '10.0.0.2', ['2001:db8::2']],
    ['eth0=192.168.1.5* eth0=2001:db8::2*', '192.168.1.5', []],
    ['eth0=100.64.0.5* eth1=10.0.0.2', '10.0.0.2', []],
    ['eth0=2001:db8::2* eth0=2001:db8::3', '2001:db8::2', []],
  ] as const)
    it(`of ${machine} are [${expected.join()}] if it joined by ${internal}`, () => {
      assert.deepEqual(addressesAt(joinedBy(internal, machine), machine).detectedPublic, expected);
    });
});

describe('IPv6', () => {
  it('is in a new zone if its first machine reaches the outside by it', () => {
    const machines = [
      CLOUD,
      'eth0=2001:db8::2',
      'eth0=10.0.0.2* eth0=fd00::2*',
      'eth0=10.0.0.2* eth0=2001:db8::2',
    ];
    assert.deepEqual(
      machines.map((one) => familiesFor(addressesAt(FIRST, one)).join()),
      ['IPv4,IPv6', 'IPv4,IPv6', 'IPv4', 'IPv4'],
    );
  });

  it('is not taken for the only family while DHCP is slow', () => {
    const network = networkOf('eth0=2001:db8::2*');
    const choice = renewChoice(network, FIRST);
    assert.equal(addressesFor(network, choice).isIpv6Only, true);
    assert.equal(addressesFor(network, { ...choice, hadIpv4: true }).isIpv6Only, false);
  });
});

describe('what `skein install` says about addresses', () => {
  it('names the choice and the private network, unless there is only one address', () => {
    const textOf = (machine: string): string =>
      addressSummary(networkOf(machine), after(FIRST, machine), undefined);
    assert.match(
      textOf(CLOUD),
      /^Internal address: 203\.0\.113\.2 \(eth0\)[^]*on eth1, join the other machines by 10\.0\.0\.2/,
    );
    assert.deepEqual(textOf(`eth0=10.10.0.5 ${CLOUD}`).match(/by 10\S+/g), ['by 10.0.0.2.']);
    assert.equal(textOf('eth0=10.0.0.2* docker0=172.17.0.1'), '');
  });
});

describe('the source of pods', () => {
  it("is the machine's own address beside a floating one, unless the route names that", () => {
    const own = after(FIRST, 'eth0=192.0.2.11/32*');
    const sourcesAt = (text: string): unknown => addressesAt(own, text).linkSources;
    assert.deepEqual(sourcesAt('eth0=192.0.2.50/32 eth0=192.0.2.11/32*'), { eth0: '192.0.2.11' });
    assert.equal(sourcesAt('eth0=192.0.2.50/32* eth0=192.0.2.11/32'), undefined);
    assert.equal(sourcesAt('eth0=192.0.2.11/32* eth1=10.0.0.1/32'), undefined);
  });
});

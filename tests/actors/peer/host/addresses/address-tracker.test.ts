// The choice of the internal address at a peer's start, from its data directory and its flags.

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  firstChoice,
  trackAddresses,
  type AddressOptions,
} from '../../../../../actors/peer/host/addresses/address-tracker.ts';
import { sourceToward } from '../../../../../actors/peer/host/addresses/machine-network.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const NETWORK = {
  addresses: [
    { link: 'eth0', address: '10.255.0.2' },
    { link: 'eth1', address: '10.255.1.2' },
  ],
  defaults: ['10.255.1.2'],
};

describe("a peer's internal address at its start", () => {
  const clock = createSystemClock();
  let options: AddressOptions;
  const write = (name: string, text: string): void =>
    writeFileSync(join(options.dataDirectory, name), text);
  beforeEach(() => {
    const dataDirectory = mkdtempSync(join(tmpdir(), 'skein-addresses-'));
    options = { dataDirectory, meshListen: { host: '::', port: 0 }, log: createRingLogger(clock) };
  });
  afterEach(() => rmSync(options.dataDirectory, { recursive: true }));

  it('is the stored one for a member, and that of 0.3.0 if the file is missing or damaged', async () => {
    write('addresses.json', '{"address":"10.255.1.2","origin":"cluster"}');
    assert.equal((await firstChoice(NETWORK, options)).origin, 'default');
    write('membership.json', '{}');
    assert.equal((await firstChoice(NETWORK, options)).address, '10.255.1.2');
    write('addresses.json', '{"addr');
    assert.deepEqual(await firstChoice(NETWORK, options), {
      ...NETWORK.addresses[0],
      origin: 'upgrade',
    });
  });

  it('may be missing with --internal-ip only if the peer has had it before', async () => {
    const given = { ...options, internalAddress: '10.255.9.9' };
    write('membership.json', '{}');
    await assert.rejects(
      firstChoice(NETWORK, given),
      /10\.255\.9\.9 .* has 10\.255\.0\.2 \(eth0\)/,
    );
    write('addresses.json', '{"address":"10.255.9.9","origin":"flag","flag":"10.255.9.9"}');
    assert.equal((await firstChoice(NETWORK, given)).address, '10.255.9.9');
  });

  it('is chosen although it cannot be stored, and ignores a member on this machine', async () => {
    mkdirSync(join(options.dataDirectory, 'addresses.json'));
    const tracker = await trackAddresses(options, clock);
    await tracker.followMember('127.0.0.1');
    tracker.stop();
    assert.deepEqual(
      [tracker.isProvisional(), await sourceToward('127.0.0.1')],
      [true, '127.0.0.1'],
    );
  });
});

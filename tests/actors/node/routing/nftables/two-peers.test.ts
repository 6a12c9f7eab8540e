// Two peers on one machine, of whatever zones: one has the kernel's rules, and the other forwards connections itself.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ownNetworkOrSkip } from '../../../../own-network.ts';

/** In a network of its own, where no peer of this machine is. */
const OPEN_TWICE = `
const { openHostNftables } = await import(process.argv[1]);
const choices = new Map([['numbers', 'table ip a {}']]);
const log = { debug() {}, info() {}, warn() {}, error() {}, child: () => log };
const open = () => openHostNftables(choices, log);
const end = ({ program, shell }) => { program.close(); shell.close(); };
const [first, second] = [await open(), await open()];
first.value.release();
const third = await open();
console.log(JSON.stringify([first.ok, second.ok || second.error.message, third.ok]));
for (const opened of [first, third]) end(opened.value);`;

describe("the kernel's rules of a machine with two peers", () => {
  it('belong to the first, and to the second once that has ended', async function () {
    await ownNetworkOrSkip(this, [{ name: 'nftables', holds: '/usr/sbin/nft' }]);
    const adapter = new URL(
      '../../../../../actors/node/routing/nftables/nftables-support.js',
      import.meta.url,
    );
    const inside = 'ip link set lo up && exec "$0" --input-type=module -e "$1" "$2"';
    const words = ['-n', 'sh', '-c', inside, process.execPath, OPEN_TWICE, adapter.href];
    const { stdout } = await promisify(execFile)('unshare', words);
    const [first, second, third] = JSON.parse(stdout) as [boolean, string, boolean];
    assert.match(second, /^another peer on this machine already manages the nftables rules/);
    assert.ok(first && third);
  });
});

// Assembles the single executable application (SEA) from Linux's Node and this program, on any system.
//
// The result depends only on these two, so its digest tells whether a machine has this build. It has no V8 code cache,
// which only a running Node could write: each machine writes its own (cli/start/machine-caches.ts).

import { packageText } from '../../../runtime/index.ts';
import { appendNote } from './elf.ts';
import { withoutLibatomic } from './libatomic.ts';

/** Lists the files of the package that an executable contains (scripts/bundle.mjs). */
const FILE_LIST = 'dist/program/embedded-files.json';
const MAIN = 'dist/program/single-file.cjs';

/** Node looks for its application if this marker is followed by 1. */
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2:';
const NOTE_NAME = 'NODE_SEA_BLOB';

const MAGIC = 0x143da20;
const DISABLE_WARNING = 1;
const INCLUDE_ASSETS = 8;
/** NODE_OPTIONS applies. */
const EXEC_ARGV_FROM_ENVIRONMENT = 1;
const MAIN_IS_COMMONJS = 0;

function encodeSize(size: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(size));
  return bytes;
}

const encodeFile = (name: string): readonly Buffer[] =>
  [name, packageText(name)].flatMap((text) => [
    encodeSize(Buffer.byteLength(text)),
    Buffer.from(text),
  ]);

/** As `node --experimental-sea-config` writes it. The format is that of the pinned Node, and may change with it. */
function encodeBlob(): Buffer {
  const header = Buffer.alloc(10);
  header.writeUInt32LE(MAGIC, 0);
  header.writeUInt32LE(DISABLE_WARNING | INCLUDE_ASSETS, 4);
  header.writeUInt8(EXEC_ARGV_FROM_ENVIRONMENT, 8);
  header.writeUInt8(MAIN_IS_COMMONJS, 9);
  const assets = JSON.parse(packageText(FILE_LIST)) as readonly string[];
  return Buffer.concat([
    header,
    ...encodeFile(MAIN),
    encodeSize(assets.length),
    ...assets.flatMap(encodeFile),
  ]);
}

export function assembleExecutable(node: Buffer): Buffer {
  const fuseAt = node.indexOf(`${FUSE}0`);
  if (fuseAt < 0) throw new Error('this Node does not support single executable applications');
  const executable = appendNote(withoutLibatomic(node), NOTE_NAME, encodeBlob());
  executable.write('1', fuseAt + FUSE.length);
  return executable;
}

// A file system whose server never answers: any process that accesses it blocks until it is killed.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync } from 'node:fs';

/** Undefined where this machine cannot have one. The server hangs up when the returned function is called. */
export async function mountHung(path: string): Promise<(() => void) | undefined> {
  mkdirSync(path, { recursive: true });
  let device: number;
  try {
    device = openSync('/dev/fuse', 'r+');
  } catch {
    return undefined;
  }
  const options = 'fd=3,rootmode=40000,user_id=0,group_id=0';
  const mount = spawn('mount', ['-i', '-t', 'fuse', '-o', options, 'hung', path], {
    stdio: ['ignore', 'ignore', 'ignore', device],
  });
  const [code] = (await once(mount, 'exit')) as [number];
  if (code === 0) return () => closeSync(device);
  closeSync(device);
  return undefined;
}

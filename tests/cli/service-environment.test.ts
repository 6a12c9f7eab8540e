// The proxy variables that `skein install` copies for the service.

import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  ENVIRONMENT_FILE,
  saveProxyVariables,
} from '../../cli/machines/service/service-environment.ts';

describe("the service's environment file", () => {
  it('gets the proxy variables that are set, keeps its other lines, and is private', () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-environment-'));
    const file = join(directory, 'environment');
    assert.deepEqual([saveProxyVariables({ PATH: '/bin' }, file), existsSync(file)], [[], false]);
    writeFileSync(file, 'HTTPS_PROXY=old:1\nNO_PROXY=lan\nAWS_REGION=eu-west-1\n');
    saveProxyVariables({ https_proxy: 'http://a:p$"w@proxy:1\nX=1' }, file);
    const added = String.raw`https_proxy="http://a:p\$\"w@proxy:1 X=1"`;
    assert.equal(readFileSync(file, 'utf8'), `NO_PROXY=lan\nAWS_REGION=eu-west-1\n${added}\n`);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    assert.ok(
      readFileSync('examples/skein.service', 'utf8').includes(
        `\nEnvironmentFile=-${ENVIRONMENT_FILE}\n`,
      ),
    );
    rmSync(directory, { recursive: true });
  });
});

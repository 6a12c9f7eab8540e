// Which versions of a package are too old, and what the user is told.

import assert from 'node:assert/strict';
import { packageProblem, PROXY_PACKAGE } from '../../../cli/service/needed-packages.ts';

describe('a needed package', () => {
  const problem = (version: string | undefined): string | undefined =>
    packageProblem('haproxy', PROXY_PACKAGE, { version });

  it('is accepted from its minimum version on, or if its version is unknown', () => {
    for (const version of ['2.6', '2.6.12', '2.10.1', '3.0.5', undefined]) {
      assert.equal(problem(version), undefined, version);
    }
  });

  it('is reported with a remedy if it is too old or missing', () => {
    assert.match(problem('2.4.24')!, /^haproxy 2\.4\.24 is too old: Skein needs 2\.6 .*backports/);
    assert.match(packageProblem('haproxy', PROXY_PACKAGE, undefined)!, /missing.*Ingresses/);
  });
});

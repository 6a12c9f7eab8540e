// Which versions of a package are too old, and what the user is told.

import assert from 'node:assert/strict';
import {
  CONTAINER_PACKAGES,
  ENGINE_PACKAGE,
  imagesProblem,
  nameFor,
  packageProblem,
  PROXY_PACKAGE,
} from '../../../../cli/machines/service/needed-packages.ts';

describe('a needed package', () => {
  const problem = (version: string | undefined): string | undefined =>
    packageProblem('apt-get', PROXY_PACKAGE, { version });

  it('is accepted from its minimum version on, or if its version is unknown', () => {
    for (const version of ['2.6', '2.6.12', '2.10.1', '3.0.5', undefined]) {
      assert.equal(problem(version), undefined, version);
    }
  });

  it('is reported with a remedy if it is too old or missing', () => {
    assert.match(problem('2.4.24')!, /^haproxy 2\.4\.24 is too old: Skein needs 2\.6 .*backports/);
    assert.match(packageProblem('apt-get', PROXY_PACKAGE, undefined)!, /missing.*Ingresses/);
    assert.match(packageProblem('dnf', ENGINE_PACKAGE, undefined)!, /EPEL/);
    assert.doesNotMatch(packageProblem('apt-get', ENGINE_PACKAGE, undefined)!, /EPEL/);
  });

  it("has the name that the machine's package manager knows", () => {
    const renamed = (manager: 'dnf' | 'zypper'): readonly string[] =>
      CONTAINER_PACKAGES.map((one) => nameFor(manager, one)).filter(
        (name, at) => name !== CONTAINER_PACKAGES[at]!.name,
      );
    assert.deepEqual(renamed('dnf'), ['iproute', 'conntrack-tools']);
    assert.deepEqual(renamed('zypper'), ['cni-plugins', 'conntrack-tools']);
  });

  it('is named if no image runs without it', () => {
    assert.match(
      imagesProblem('zypper', CONTAINER_PACKAGES)!,
      /cannot run images without cni-plugins\./,
    );
    assert.equal(imagesProblem('zypper', [PROXY_PACKAGE]), undefined);
  });
});

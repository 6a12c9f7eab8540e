// As whom a container runs, and what keeps it from running.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { PodSecurityContext, SecurityContext } from 'kubernetes-types/core/v1.d.ts';
import type { ContainerSecurity } from '../../../../actors/node/containers/driver/container-config.ts';
import { securityOf } from '../../../../actors/node/containers/manifest/container-security.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import type { Result } from '../../../../runtime/index.ts';

function secured(
  whole: PodSecurityContext,
  own: SecurityContext,
  image?: { readonly user?: number | string },
): Result<ContainerSecurity> {
  const container = { name: 'main', securityContext: own };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', namespace: 'shop', uid: 'u1' },
    spec: { containers: [container], securityContext: whole },
  } as Stored<'Pod'>;
  return securityOf(pod, container, image);
}

function allowed(...given: Parameters<typeof secured>): ContainerSecurity {
  const result = secured(...given);
  assert.ok(result.ok);
  return result.value;
}

function refused(...given: Parameters<typeof secured>): string {
  const result = secured(...given);
  assert.ok(!result.ok);
  return result.error.message;
}

describe('security of a container', () => {
  it('leaves unset fields to the engine', () => {
    assert.deepEqual(allowed({}, {}, {}), {
      supplementalGroups: [],
      isPrivileged: false,
      hasReadOnlyRoot: false,
      hasNoNewPrivileges: false,
      addedCapabilities: [],
      droppedCapabilities: [],
    });
  });

  it("prefers the container's securityContext to the pod's, field by field", () => {
    const whole: PodSecurityContext = {
      runAsUser: 1000,
      runAsGroup: 2000,
      supplementalGroups: [7, 8],
      fsGroup: 8,
      seccompProfile: { type: 'RuntimeDefault' },
    };
    const own: SecurityContext = {
      runAsUser: 1001,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { add: ['NET_ADMIN', 'CAP_SYS_TIME'], drop: ['all'] },
      seccompProfile: { type: 'Localhost', localhostProfile: 'strict.json' },
    };
    assert.deepEqual(allowed(whole, own, {}), {
      user: 1001,
      group: 2000,
      supplementalGroups: [7, 8],
      isPrivileged: false,
      hasReadOnlyRoot: true,
      hasNoNewPrivileges: true,
      addedCapabilities: ['NET_ADMIN', 'SYS_TIME'],
      droppedCapabilities: ['ALL'],
      seccomp: { path: '/var/lib/skein/seccomp/strict.json' },
    });
  });

  it("names the image's user beside a group, since engines take no group alone", () => {
    const group: PodSecurityContext = { runAsGroup: 5 };
    assert.equal(allowed(group, {}, { user: 33 }).user, 33);
    assert.equal(allowed(group, {}, {}).user, 0);
    assert.equal(allowed(group, {}, { user: 'www' }).userName, 'www');
    assert.equal(allowed(group, {}).user, undefined);
  });

  it('enforces runAsNonRoot against users that are or may be root', () => {
    const strict: PodSecurityContext = { runAsNonRoot: true };
    const where = '(pod: "shop/web", container: main)';
    assert.equal(
      refused(strict, { runAsUser: 0 }, { user: 1 }),
      `container's runAsUser breaks non-root policy ${where}`,
    );
    assert.equal(
      refused(strict, {}, {}),
      `container has runAsNonRoot and image will run as root ${where}`,
    );
    assert.equal(
      refused(strict, {}, { user: 'www' }),
      `container has runAsNonRoot and image has non-numeric user (www), cannot verify user is non-root ${where}`,
    );
    assert.equal(allowed(strict, { runAsUser: 5 }, {}).user, 5);
    assert.equal(allowed(strict, { runAsNonRoot: false }, {}).user, undefined);
    assert.equal(allowed(strict, {}).user, undefined);
  });
});

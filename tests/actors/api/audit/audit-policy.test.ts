// The meaning of an audit policy in Kubernetes' format, and the errors for an invalid one.

import assert from 'node:assert/strict';
import { recordingOf } from '../../../../actors/api/audit/audit-level.ts';
import { parseAuditPolicy } from '../../../../actors/api/audit/audit-policy.ts';
import { attributesOf } from '../../../../actors/api/authorization/attributes.ts';
import { parseRoute } from '../../../../actors/api/request/route.ts';

const POLICY = `
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- level: None
  users: [system:kube-proxy]
  verbs: [watch]
- level: None
  userGroups: [system:authenticated]
  nonResourceURLs: ["/api*", "/version"]
- level: Request
  resources: [{ group: "", resources: [configmaps] }]
  namespaces: [kube-system]
  omitManagedFields: false
- level: Metadata
  resources: [{ group: "", resources: [secrets, configmaps, pods/log, "*/status"] }]
- level: RequestResponse
  resources: [{ group: apps, resources: [deployments], resourceNames: [web] }]
  omitStages: [ResponseStarted]
- level: Metadata
  namespaces: [""]
`;

describe('an audit policy', () => {
  const parsed = parseAuditPolicy(POLICY);
  const recorded = (path: string, method = 'GET', name = 'bob') => {
    if (!parsed.ok) throw parsed.error;
    const [where = '', query = ''] = path.split('?');
    const words = new URLSearchParams(query);
    const asked = attributesOf(parseRoute(method, where, words), method, words);
    return recordingOf(parsed.value, { name, groups: ['system:authenticated'] }, asked);
  };

  it('records by the first rule that matches', () => {
    const levels = [
      ['/api/v1/namespaces/kube-system/configmaps/a', 'Request'],
      ['/api/v1/namespaces/shop/configmaps/a', 'Metadata'],
      ['/api/v1/namespaces/shop/pods/a/log', 'Metadata'],
      ['/api/v1/namespaces/shop/pods/a/status', 'Metadata'],
      ['/api/v1/namespaces/shop/pods/a', 'None'],
      ['/apis/apps/v1/namespaces/shop/deployments/web', 'RequestResponse'],
      ['/apis/apps/v1/namespaces/shop/deployments/other', 'None'],
      ['/api/v1/nodes', 'Metadata'],
      ['/apis', 'None'],
      ['/metrics', 'None'],
    ];
    for (const [path, level] of levels) assert.equal(recorded(path!).level, level, path);
    assert.equal(recorded('/api/v1/secrets?watch=1', 'GET', 'system:kube-proxy').level, 'None');
  });

  it('joins the stages to leave out, and a rule decides about managed fields', () => {
    const { omitStages } = recorded('/apis/apps/v1/namespaces/shop/deployments/web');
    assert.deepEqual(omitStages, ['RequestReceived', 'ResponseStarted']);
    assert.equal(recorded('/api/v1/nodes').omitManagedFields, true);
    const map = recorded('/api/v1/namespaces/kube-system/configmaps/a');
    assert.equal(map.omitManagedFields, false);
  });

  it('is refused with every reason, so that it never records less than it says', () => {
    const refused = (rule: string, more = ''): string => {
      const text = `{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{${rule}}]${more}}`;
      const found = parseAuditPolicy(text);
      assert.ok(!found.ok, rule);
      return found.error.message;
    };
    assert.match(refused('level: All'), /rules\[0\].level: Unsupported value: "All": supported/);
    assert.match(refused('users: [a]'), /rules\[0\].level: Required value/);
    assert.match(
      refused('level: None, user: [a]'),
      /rules\[0\].user: .*: the policy has no such field/,
    );
    assert.match(
      refused('level: None, verbs: get'),
      /rules\[0\].verbs: .* must be a list of strings/,
    );
    assert.match(
      refused('level: None', ', omitStages: [End]'),
      /omitStages\[0\].*allowed stages are/,
    );
    assert.match(
      refused('level: None, nonResourceURLs: [/a], namespaces: [b]'),
      /cannot apply to both/,
    );
    assert.match(
      refused('level: None, resources: [{resourceNames: [a]}]'),
      /at least one resource/,
    );
    const other = parseAuditPolicy('{apiVersion: audit.k8s.io/v1beta1, kind: Policy}');
    assert.match(other.ok ? '' : other.error.message, /apiVersion: .*rules: Required value/);
  });
});

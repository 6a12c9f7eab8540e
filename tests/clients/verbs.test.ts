// kubectl, verb by verb, against a follower. Each kubectl release uses its own namespace.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, temporaryDirectory, type Ran } from '../e2e/cluster.ts';
import { clientsOrSkip, type ClientRelease } from './clients.ts';
import { accessWords, useSharedCluster } from './shared-cluster.ts';
import { eventually } from '../until.ts';

const web = (command: string): string => `apiVersion: apps/v1
kind: Deployment
metadata: { name: web, labels: { app: web } }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - { name: main, image: none, command: [sh, -c, '${command}'] }
`;

interface Step {
  /** kubectl's arguments. Those in capitals are placeholders for values that differ between runs. */
  readonly words: string;
  readonly input?: string;
  /** What its output, or its complaint, has to match. */
  readonly says: RegExp;
  /** Default 0. */
  readonly code?: number;
  /** Retry until the output matches, because logs and Events may appear a moment later. */
  readonly comes?: true;
  readonly only?: readonly ClientRelease[];
}

const FIRST = 'echo one; sleep 1000';
const PATCH = JSON.stringify({ metadata: { labels: { patched: 'yes' } } });
const JSON_PATCH = JSON.stringify([{ op: 'remove', path: '/metadata/labels/patched' }]);

const BOUND = JSON.stringify({ apiVersion: 'v1', spec: { nodeName: 'peer-3' } });
const MARKED = (name: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, labels: { marked: 'yes' } }\n`;
/** Not all the kinds that kubectl 1.20 would prune by default are still served. */
const PRUNE = '--prune -l marked=yes --prune-ALLOWLIST=core/v1/ConfigMap';

const AGENT = `apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec:
  selector: { matchLabels: { app: agent } }
  template:
    metadata: { labels: { app: agent } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - { name: main, image: one, command: [sleep, '1000'] }
`;

const OLD_SET = `apiVersion: v1
kind: ReplicationController
metadata: { name: old }
spec:
  template:
    metadata: { labels: { app: old } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - { name: main, image: one, command: [sh, -c, 'echo here; sleep 1000'] }
`;

const STEPS: readonly Step[] = [
  { words: 'diff -f FILE', says: /^\+kind: Deployment$/m, code: 1 },
  { words: 'apply -f FILE', says: /^deployment.apps\/web created$/m },
  { words: 'apply -f FILE', says: /^deployment.apps\/web unchanged$/m },
  { words: 'diff -f FILE', says: /^$/ },
  { words: 'rollout status deployment/web --timeout=30s', says: /successfully rolled out/ },
  { words: 'wait deployment/web --for=condition=Available --timeout=30s', says: /condition met/ },
  {
    words: 'get deployment web -o wide',
    says: /^NAME +READY +UP-TO-DATE +AVAILABLE +AGE +CONTAINERS +IMAGES +SELECTOR\nweb +2\/2 +2 +2 +\S+ +main +none +app=web$/m,
  },
  {
    words: 'get all',
    says: /^pod\/web-\S+ +1\/1 +Running +0 [\s\S]*^replicaset.apps\/web-\S+ +2 +2 +2/m,
  },
  {
    words: 'describe deployment web',
    says: /Replicas: +2 desired \| 2 updated \| 2 total \| 2 available/,
  },
  {
    words: 'describe pods -l app=web --show-events=true',
    says: /Status: +Running[\s\S]*Successfully assigned/,
    comes: true,
  },
  { words: 'logs deployment/web --tail=1', says: /^one$/m, comes: true },
  {
    words: 'get events',
    says: /ScalingReplicaSet +deployment\/web +Scaled up replica set/,
    comes: true,
  },
  { words: 'scale deployment web --replicas=1', says: /^deployment.apps\/web scaled$/m },
  { words: 'label deployment web tier=front', says: /labeled/ },
  { words: 'annotate deployment web note=this', says: /annotated/ },
  { words: `patch deployment web -p ${PATCH}`, says: /^deployment.apps\/web patched$/m },
  { words: `patch deployment web --type=json -p ${JSON_PATCH}`, says: /patched$/m },
  { words: 'patch deployment web --type=merge -p {"spec":{"paused":true}}', says: /patched$/m },
  { words: 'rollout resume deployment/web', says: /resumed/ },
  { words: 'rollout pause deployment/web', says: /paused/ },
  { words: 'rollout resume deployment/web', says: /resumed/ },
  { words: 'set env deployment/web MODE=two', says: /env updated/ },
  { words: 'rollout status deployment/web --timeout=30s', says: /successfully rolled out/ },
  {
    words: 'rollout history deployment/web',
    says: /^REVISION +CHANGE-CAUSE\n1 +<none>\n2 +<none>$/m,
  },
  { words: 'rollout history deployment/web --revision=2', says: /MODE:\s+two/ },
  { words: 'rollout undo deployment/web', says: /rolled back/ },
  { words: 'rollout restart deployment/web', says: /restarted/ },
  { words: 'set image deployment/web main=other', says: /^deployment.apps\/web image updated$/m },
  { words: 'rollout status deployment/web --timeout=30s', says: /successfully rolled out/ },
  {
    words: 'wait deployment/web --for=jsonpath={.spec.template.spec.containers[0].image}=other',
    says: /condition met/,
    only: ['1.36'],
  },
  {
    words: 'events --for deployment/web',
    says: /^LAST SEEN.*\n[\s\S]*ScalingReplicaSet +Deployment\/web +Scaled up replica set/,
    only: ['1.36'],
  },
  { words: 'autoscale deployment web --min=1 --max=3 --cpu-percent=50', says: /autoscaled/ },
  { words: 'get hpa', says: /^web +Deployment\/web .* 1 +3 /m },
  { words: 'expose deployment web --port=80 --target-port=8080', says: /^service\/web exposed$/m },
  { words: 'get service web -o jsonpath={.spec.ports[0].targetPort}', says: /^8080$/ },
  {
    words: 'run one --image=none --restart=Never --command -- sleep 1000',
    says: /^pod\/one created$/m,
  },
  { words: 'wait pod/one --for=condition=Ready --timeout=30s', says: /condition met/ },
  { words: 'delete pod one --grace-period=1 --timeout=30s', says: /^pod "one" deleted/m },
  // 1.20 calls it an error when nothing is left to wait for.
  { words: 'wait pod/one --for=delete --timeout=30s', says: /^$/, only: ['1.36'] },
  { words: 'create -f -', input: AGENT, says: /^daemonset.apps\/agent created$/m },
  { words: 'rollout status ds/agent --timeout=30s', says: /successfully rolled out/ },
  { words: 'get ds agent', says: /^agent +3 +3 +3 +3 +3 /m },
  { words: 'set image ds/agent main=two', says: /^daemonset.apps\/agent image updated$/m },
  { words: 'rollout status ds/agent --timeout=30s', says: /successfully rolled out/ },
  { words: 'rollout history ds/agent', says: /^REVISION +CHANGE-CAUSE\n1 +<none>\n2 +<none>$/m },
  { words: 'rollout undo ds/agent', says: /^daemonset.apps\/agent rolled back$/m },
  { words: 'rollout status ds/agent --timeout=30s', says: /successfully rolled out/ },
  { words: 'rollout history ds/agent --revision=3', says: /Image:\s+one/ },
  {
    words: 'drain peer-3 --pod-selector=app=agent --timeout=30s',
    says: /DaemonSet-managed Pods/,
    code: 1,
  },
  {
    words: 'drain peer-3 --pod-selector=app=agent --ignore-daemonsets --timeout=30s',
    says: /^node\/peer-3 drained$/m,
  },
  { words: 'get ds agent', says: /^agent +3 +3 +3 +3 +3 /m },
  { words: 'uncordon peer-3', says: /^node\/peer-3 uncordoned$/m },
  { words: 'delete ds agent --timeout=30s', says: /^daemonset.apps "agent" deleted/m },
  { words: 'create -f -', input: OLD_SET, says: /^replicationcontroller\/old created$/m },
  { words: 'scale rc old --replicas=2', says: /^replicationcontroller\/old scaled$/m },
  { words: 'get rc old', says: /^old +2 +2 +2 /m, comes: true },
  { words: 'logs rc/old --tail=1', says: /^here$/m, comes: true },
  { words: 'delete rc old --timeout=30s', says: /^replicationcontroller "old" deleted/m },
  { words: 'create job once --image=none -- true', says: /^job.batch\/once created$/m },
  // 1.20 asks for versions that Kubernetes has ended: batch/v1beta1 and policy/v1beta1.
  {
    words: 'create cronjob often --image=none --schedule=@hourly -- true',
    says: /^cronjob.batch\/often created$/m,
    only: ['1.36'],
  },
  {
    words: 'create job by-hand --from=cronjob/often',
    says: /^job.batch\/by-hand created$/m,
    only: ['1.36'],
  },
  {
    words: 'create pdb web --selector=app=web --min-available=1',
    says: /^poddisruptionbudget.policy\/web created$/m,
    only: ['1.36'],
  },
  {
    words: 'create ingress front --rule=example.org/path=web:80 --class=none',
    says: /^ingress.networking.k8s.io\/front created$/m,
  },
  { words: 'get ingress front', says: /^front +none +example.org +80 /m },
  { words: 'create quota few --hard=pods=20', says: /^resourcequota\/few created$/m },
  {
    words: 'create priorityclass high-RELEASE --value=100',
    says: /^priorityclass.scheduling.k8s.io\/high-RELEASE created$/m,
  },
  {
    words: 'create configmap settings --from-literal=colour=blue',
    says: /configmap\/settings created/,
  },
  { words: 'create secret generic key --from-literal=word=xyz', says: /secret\/key created/ },
  { words: 'get secret key -o jsonpath={.data.word}', says: /^eHl6$/ },
  { words: 'create serviceaccount robot', says: /serviceaccount\/robot created/ },
  { words: 'create token robot', says: /^[\w-]+\.[\w-]+\.[\w-]+$/m, only: ['1.36', '1.30'] },
  { words: 'create role reader --verb=get,list --resource=pods', says: /role\S*\/reader created/ },
  {
    words: 'create rolebinding robot --role=reader --serviceaccount=NAMESPACE:robot',
    says: /robot created/,
  },
  { words: 'auth can-i list pods --as=system:serviceaccount:NAMESPACE:robot', says: /^yes$/m },
  {
    words: 'auth can-i delete pods --as=system:serviceaccount:NAMESPACE:robot',
    says: /^no$/m,
    code: 1,
  },
  { words: 'explain statefulset.spec.replicas', says: /replicas <integer>/ },
  {
    words: 'api-resources --api-group=apps',
    says: /^deployments +deploy +apps\/v1 +true +Deployment$/m,
  },
  { words: 'replace -f FILE', says: /^deployment.apps\/web replaced$/m },
  { words: 'edit deployment web', says: /^deployment.apps\/web edited$/m },
  { words: 'get deployment web -o jsonpath={.spec.minReadySeconds}', says: /^1$/ },
  {
    words: 'apply --server-side --force-conflicts -f FILE',
    says: /^deployment.apps\/web serverside-applied$/m,
  },
  { words: 'kustomize DIR', says: /^  name: made-by-kustomize$/m },
  { words: 'apply -k DIR', says: /^configmap\/made-by-kustomize created$/m },
  { words: 'taint node peer-3 key-RELEASE=v:NoSchedule', says: /^node\/peer-3 tainted$/m },
  { words: 'taint node peer-3 key-RELEASE-', says: /^node\/peer-3 untainted$/m },
  { words: 'cordon peer-3', says: /^node\/peer-3 cordoned$/m },
  { words: 'get node peer-3', says: /Ready,SchedulingDisabled/ },
  { words: 'uncordon peer-3', says: /^node\/peer-3 uncordoned$/m },
  {
    words: 'drain peer-3 --force --dry-run=server',
    says: /^node\/peer-3 drained \(server dry run\)$/m,
  },
  { words: `run guest --image=none --overrides=${BOUND} --command -- sleep 1000`, says: /created/ },
  { words: 'wait pod/guest --for=condition=Ready --timeout=30s', says: /condition met/ },
  {
    words: 'drain peer-3 --force --pod-selector=run=guest --timeout=30s',
    says: /^pod\/guest evicted$/m,
  },
  { words: 'get pod guest', says: /pods "guest" not found/, code: 1 },
  { words: 'uncordon peer-3', says: /^node\/peer-3 uncordoned$/m },
  {
    words: `apply ${PRUNE} -f -`,
    input: `${MARKED('kept')}---\n${MARKED('gone')}`,
    says: /gone created/,
  },
  { words: `apply ${PRUNE} -f -`, input: MARKED('kept'), says: /^configmap\/gone pruned$/m },
  { words: 'get --raw /readyz', says: /^ok$/ },
  {
    words: 'delete deployment,service,hpa --all --timeout=30s',
    says: /^deployment.apps "web" deleted/m,
  },
  { words: 'get deployment', says: /^No resources found/m },
  { words: 'get deployment web', says: /deployments.apps "web" not found/, code: 1 },
  {
    words: 'create -f -',
    input: '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"B!d"}}',
    says: /Invalid value|required/,
    code: 1,
  },
];

describe('the verbs of kubectl', function () {
  const shared = useSharedCluster();
  const scratch = temporaryDirectory();
  after(() => scratch.remove());

  for (const release of ['1.36', '1.20'] as const satisfies readonly ClientRelease[]) {
    describe(release, () => {
      const namespace = `verbs-${release.replace('.', '-')}`;
      let program: string;
      let directory: string;

      before(async function () {
        const clients = await clientsOrSkip(this, release);
        program = clients.kubectl;
        directory = join(scratch.path, namespace);
        mkdirSync(directory);
        writeFileSync(join(directory, 'web.yaml'), web(FIRST));
        writeFileSync(
          join(directory, 'kustomization.yaml'),
          'generatorOptions: { disableNameSuffixHash: true }\nconfigMapGenerator:\n- name: made-by-kustomize\n  literals: [a=b]\n',
        );
        const made = await kubectl(['create', 'namespace', namespace]);
        assert.equal(made.code, 0, made.err);
      });

      const kubectl = (words: readonly string[], input = ''): Promise<Ran> =>
        run(
          program,
          [...accessWords(shared()), '-n', namespace, ...words],
          { HOME: directory, KUBE_EDITOR: "sed -i 's/^spec:$/spec:\\n  minReadySeconds: 1/'" },
          input,
        );

      for (const { words, input, says, code = 0, comes, only } of STEPS) {
        if (only !== undefined && !only.includes(release)) continue;
        it(words, async () => {
          const said = words
            .replaceAll('NAMESPACE', namespace)
            .replaceAll('RELEASE', release)
            .replaceAll('FILE', join(directory, 'web.yaml'))
            .replaceAll('DIR', directory)
            .replaceAll('ALLOWLIST', release === '1.20' ? 'whitelist' : 'allowlist');
          const expected = new RegExp(says.source.replace('RELEASE', release), says.flags);
          // Matched separately, because a busy zone may add a warning about a stale read.
          const isSaid = ({ out, err }: Ran): boolean => expected.test(out) || expected.test(err);
          const ask = (): Promise<Ran> => kubectl(said.split(' '), input);
          const ran = await (comes === true ? eventually(ask, isSaid) : ask());
          assert.ok(isSaid(ran), `${String(expected)} is not in ${JSON.stringify(ran)}`);
          assert.equal(ran.code, code, ran.err);
        });
      }
    });
  }
});

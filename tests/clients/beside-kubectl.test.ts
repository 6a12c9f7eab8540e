// Runs kubectl and `skein` with the same arguments against the same peer. Their output must be the same.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { deployment, pod } from '../actors/api/api-fixture.ts';
import { startApiServer, type ApiServer, type Ran } from '../cli/api-server.ts';
import { run } from '../e2e/cluster.ts';
import { clientsOrSkip } from './clients.ts';

const FETCH_MS = 300_000;

/** Go writes out fields that are empty; the API takes both for the same. */
function withoutEmpty(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutEmpty);
  if (typeof value !== 'object' || value === null) return value;
  const kept = Object.entries(value)
    .map(([key, inner]) => [key, withoutEmpty(inner)] as const)
    .filter(([key, inner]) => key !== 'status' && inner !== null && !isDeepStrictEqual(inner, {}));
  return Object.fromEntries(kept);
}

const documentsOf = (text: string): unknown =>
  parseAllDocuments(text)
    .map((document) => withoutEmpty(document.toJS()))
    .filter((value) => value !== null);

/** Objects that are made from flags. */
const MAKES: readonly string[] = [
  'create deployment web --image=registry:5000/team/web:1 --replicas=2 --port=80',
  'create deploy web --image=a --image=b/c@sha256:00',
  'create deployment web --image=a -- sleep 1',
  'create job once --image=a -- echo --now',
  'create cronjob often --image=a --schedule=@hourly --restart=Never -- true',
  'create configmap settings --from-literal=a=b=c --from-file=notes.txt --from-file=raw=raw.bin',
  'create cm settings --from-file=folder',
  'create cm settings --from-env-file=lines.env',
  'create secret generic key --type=Odd --from-literal=word=xyz --from-file=raw.bin',
  'create secret docker-registry hub --docker-username=u --docker-password=p --docker-email=e@x',
  'create service clusterip web --tcp=80:8080 --tcp=81:web',
  'create service clusterip web --clusterip=None',
  'create svc nodeport web --tcp=80 --node-port=30001',
  'create service externalname web --external-name=example.org',
  'create ingress front --rule=h/p*=web:80,tls=t --rule=h/q=web:http --class=c --annotation=a=b',
  'create ingress front --default-backend=web:80',
  'create namespace shop',
  'create quota few --hard=pods=2,cpu=1 --scopes=BestEffort',
  'create pdb web --selector=app=web --min-available=50%',
  'create poddisruptionbudget web --selector=app=web,tier=x --max-unavailable=1',
  'create priorityclass high --value=100 --description=first --global-default',
  'create serviceaccount robot -n shop',
  'create role reader --verb=get,list --resource=pods,deployments.apps --resource=pods/log',
  'create clusterrole reader --verb=get --non-resource-url=/metrics',
  'create clusterrole all --aggregation-rule=a=b',
  'create clusterrole one --verb=get --resource=nodes --resource-name=peer-1',
  'create rolebinding r --clusterrole=view --user=jo --group=g --serviceaccount=default:robot',
  'run one --image=a',
  'run one --image=a --port=80 --env=A=b=c --env=D=e --labels=q=r --restart=Never -- x -y',
  'run one --image=a --command --image-pull-policy=Never --annotations=a=b -- sleep 1',
  'run one --image=a --expose --port=80',
  'run one --image=a --privileged --overrides={"spec":{"nodeName":"peer-1","dnsPolicy":null}}',
  'expose deployment web --port=80',
  'expose deploy/web --port=80,443 --target-port=http --type=NodePort --protocol=UDP --name=other',
  'expose pod one --port=80 --selector=a=b --labels=c=d --cluster-ip=None --external-ip=192.0.2.1',
  'expose service front --port=8080 --name=again --session-affinity=ClientIP',
  'expose service front --name=again',
  'create clusterrolebinding r --clusterrole=view --user=jo,flo --user=x',
];

/** Reads and rejected commands, whose whole output must be the same. */
const READS: readonly string[] = [
  'get pods -o name',
  'get pods -o jsonpath={.items[*].metadata.name}',
  'get pods -o jsonpath={range\u00a0.items[*]}{.metadata.name}{"\\t"}{.spec.containers[0].image}{"\\n"}{end}',
  'get pods one -o jsonpath={.metadata.labels}',
  `get pods -o jsonpath={.items[?(@.metadata.name=="one")].spec.containers[*]['name','image']}`,
  'get pods -o jsonpath={.items[-1:].metadata.labels.app}|{.nope}|{..command}',
  'get deploy web -o jsonpath={.spec.replicas}{.metadata.annotations.example\\.org/note}',
  'get pods -o custom-columns=NAME:.metadata.name,L:.metadata.labels,C:.spec.containers,X:.nope',
  'get pods -o custom-columns=NAME:metadata.name,C:{.spec.containers[*].name} --no-headers',
  'get pods,deployments -o custom-columns-file=columns.txt',
  'get configmaps --sort-by=.data.amount -o name',
  'get configmaps --sort-by={.data.count} -o name',
  'get -f manifest.json -o name',
  'explain pod',
  'explain pod.spec',
  'explain pods.spec.containers.resources.limits',
  'explain deployment.spec.strategy --api-version=apps/v1',
  'explain deploy.metadata',
  'explain deploy.metadata.creationTimestamp',
  'explain deploy.metadata.labels',
  'explain deploy.metadata.ownerReferences',
  'explain deployments.apps.spec.selector.matchExpressions',
  'explain svc.spec.ports --recursive',
  'explain pod.spec.volumes --recursive',
  'explain ingress.spec.rules.http',
  'explain configmap.data',
  'explain service.spec.ports.targetPort',
  'explain horizontalpodautoscalers --recursive',
  'explain customresourcedefinitions --recursive',
  'wait deployment/web --for=jsonpath={.spec.replicas}=3',
  'wait deploy web --for=jsonpath={.spec.replicas} -o name',
  'wait pods --all --for=jsonpath={.kind}=Pod',
  'wait pods -l app=nobody --for=delete',
  'wait pod/nobody --for=delete',
  'wait pod/one --for=create',
  'get pods --sort-by=.metadata.name --no-headers -o custom-columns=N:.metadata.name',
];

describe('skein beside kubectl', () => {
  let api: ApiServer;
  let program: string;
  before(async function () {
    this.timeout(FETCH_MS);
    program = (await clientsOrSkip(this, '1.36')).kubectl;
    api = await startApiServer();
    writeFileSync(join(api.directory, 'notes.txt'), 'one\ntwo\n');
    writeFileSync(join(api.directory, 'raw.bin'), Buffer.of(0xff, 0xfe, 0));
    writeFileSync(join(api.directory, 'lines.env'), '# what\n\nA=1\nB= x y=z\n');
    mkdirSync(join(api.directory, 'folder'));
    writeFileSync(join(api.directory, 'folder', 'inner.txt'), 'here');
    writeFileSync(join(api.directory, 'columns.txt'), 'NAME KIND\n.metadata.name .kind\n');
    writeFileSync(join(api.directory, 'manifest.json'), JSON.stringify(pod('two')));
    const amounts = [
      ['a10', '10Gi', '2'],
      ['a9', '500Mi', '10'],
      ['b1', '9Mi', '1'],
    ].map(([name, amount, count]) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data: { amount, count },
    }));
    const front = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'front' },
      spec: { selector: { app: 'one' }, ports: [{ port: 80, targetPort: 8080 }] },
    };
    const noted = {
      ...deployment('web', 3),
      metadata: {
        name: 'web',
        labels: { tier: 'front' },
        annotations: { 'example.org/note': '<a&b>' },
      },
    };
    const objects = [pod('one'), pod('two'), noted, front, ...amounts];
    const made = await api.skein(
      ['create', '-f', '-'],
      objects.map((o) => JSON.stringify(o)).join('\n---\n'),
    );
    assert.equal(made.code, 0, made.err);
  });
  after(() => api?.close());

  const kubectl = (words: readonly string[], input = ''): Promise<Ran> => {
    const access = ['--kubeconfig', join(api.directory, 'kubeconfig')];
    const line = [program, ...access, ...words];
    return run('env', ['-C', api.directory, ...line], { HOME: api.directory }, input);
  };

  for (const words of MAKES) {
    it(words, async () => {
      const [verb = '', ...rest] = words.split(' ');
      const end = rest.indexOf('--');
      const at = end < 0 ? rest.length : end;
      const dry = ['--dry-run=client', '-o', 'yaml'];
      const line = [verb, ...rest.slice(0, at), ...dry, ...rest.slice(at)];
      const [theirs, ours] = await Promise.all([kubectl(line), api.skein(line)]);
      assert.equal(theirs.code, 0, theirs.err);
      assert.deepEqual([ours.code, ours.err], [0, '']);
      assert.deepEqual(documentsOf(ours.out), documentsOf(theirs.out));
    });
  }

  for (const words of READS) {
    it(words, async () => {
      const line = words.split(' ').map((word) => word.replaceAll('\u00a0', ' '));
      const [theirs, ours] = await Promise.all([kubectl(line), api.skein(line)]);
      assert.deepEqual([ours.code, ours.out], [theirs.code, theirs.out], theirs.err + ours.err);
    });
  }
});

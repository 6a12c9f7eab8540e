// Three installed machines with an alert receiver, on which faults of the catalogue are caused, diagnosed and fixed.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { FindingObject } from '../../../actors/index.ts';
import { createService } from '../../containerd/service-process.ts';
import { installCluster } from '../../torture/containers/shop.ts';
import { eventually } from '../../until.ts';
import { addressOf, LAPTOP, type Site } from '../site.ts';
import type { Fault } from './fault.ts';
import type { CommandResult } from '../shell.ts';
import { PRIVILEGED_LABELS } from '../../privileged.ts';

const RECEIVER = `require('http').createServer((request, response) => {
  require('stream/consumers').text(request).then((body) => {
    require('fs').appendFileSync('alerts', body + '\\n');
    response.end();
  });
}).listen(9099, () => console.error('listening'))`;

interface ApiRequest {
  readonly method: string;
  readonly path: string;
  readonly contentType?: string;
  readonly body?: unknown;
}

export interface NotifiedAlert {
  readonly status: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: { readonly summary: string; readonly description: string };
  readonly generatorURL: string;
}

export const subjectOf = ({ subject = 'Deployment/web' }: Fault): string => subject;

/** The dashboard begins each sentence with a capital letter. */
export const saysOnPage = ({ says }: Fault): RegExp => new RegExp(says, 'i');

export type FaultCluster = Awaited<ReturnType<typeof openFaultCluster>>;

export async function openFaultCluster(site: Site) {
  await installCluster(site);
  const run = (script: string): Promise<string> => site.machine('m1').run(script);
  const command = [
    ...site.laptopNetwork,
    'env',
    '-C',
    site.laptopHome,
    process.execPath,
    '-e',
    RECEIVER,
  ];
  await site.startService(
    createService({
      command,
      readyLine: 'listening',
      logFile: join(site.laptopHome, 'receiver.log'),
    }),
  );
  await run(`skein alerts to http://${LAPTOP}:9099/`);
  const token = (await run('skein token create --api --ttl 2h 2>/dev/null')).trim();
  const server = `https://${addressOf(0)}:6443`;
  const send = ({
    method,
    path,
    contentType = 'application/json',
    body,
  }: ApiRequest): Promise<CommandResult> =>
    site.onLaptop(
      `curl -ksS --fail-with-body -X ${method} '${server}${path}' -H 'Authorization: Bearer ${token}' -H 'Content-Type: ${contentType}' --data-binary @- <<'EOF'\n${JSON.stringify(body ?? {})}\nEOF`,
    );
  const findings = async (flags = ''): Promise<readonly FindingObject[]> =>
    (JSON.parse(await run(`skein why -o json ${flags} 2>/dev/null`)) as { items: FindingObject[] })
      .items;
  const problemsIn = async ({ name }: Fault): Promise<readonly FindingObject[]> =>
    (await findings(`-n ${name}`)).filter(({ status }) => status.impact !== 'note');
  /** Waits until the fault is the only problem of its namespace. */
  const found = async (fault: Fault): Promise<FindingObject['status']> => {
    const isIt = ({ status: { subject, rule, affects } }: FindingObject): boolean =>
      `${subject.kind}/${subject.name}` === subjectOf(fault) &&
      rule === fault.rule &&
      String(affects.map(({ kind, name }) => `${kind}/${name}`)) === String(fault.affects ?? []);
    const [one] = await eventually(
      () => problemsIn(fault),
      (all) => all.length === 1 && isIt(all[0]!),
    );
    return one!.status;
  };
  return {
    run,
    server,
    send,
    findings,
    found,
    cause: async (faults: readonly Fault[]): Promise<void> => {
      const items = faults.flatMap(({ name: namespace, objects }) => [
        {
          apiVersion: 'v1',
          kind: 'Namespace',
          metadata: { name: namespace, labels: PRIVILEGED_LABELS },
        },
        ...objects.map((one) => ({
          ...one,
          metadata: { ...(one as { metadata: object }).metadata, namespace },
        })),
      ]);
      await run(
        `skein apply -f - <<'EOF'\n${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}\nEOF`,
      );
      for (const { name, breaks } of faults.filter((fault) => fault.breaks !== undefined)) {
        await eventually(
          () => run(`skein get pods -n ${name}`),
          (pods) => pods.includes('1/1'),
        );
        await run(`NS=${name}; ${breaks}`);
      }
    },
    /** Waits until `skein why` says it: some faults show their evidence only between two restarts. */
    assertWhy: (fault: Fault): Promise<string> =>
      eventually(
        () => run(`skein why ${fault.asked ?? 'deployment/web'} -n ${fault.name}`),
        (text) => fault.says.test(text),
      ),
    notified: (): readonly NotifiedAlert[] => {
      const file = join(site.laptopHome, 'alerts');
      const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
      return lines
        .flatMap((line) => (JSON.parse(line) as { alerts: NotifiedAlert[] }).alerts)
        .filter(({ labels }) => labels['alertname'] !== 'test');
    },
    /** The text of these pages of the dashboard, in a browser. */
    pages: async (urls: readonly string[]): Promise<readonly string[]> => {
      const program = fileURLToPath(new URL('dashboard-texts.js', import.meta.url));
      const { code, output } = await site.onLaptop(
        `${process.execPath} ${program} ${token} '${urls.join("' '")}'`,
      );
      assert.equal(code, 0, output);
      return JSON.parse(output) as string[];
    },
    /** Applies the fault's remedy: its command, or with `isButton` its API request. */
    applyRemedy: async (fault: Fault, isButton = false): Promise<void> => {
      const { command: line, request, edit } = (await found(fault)).remedies[fault.remedy ?? 0]!;
      assert.equal(edit !== undefined, fault.edits !== undefined, line);
      if (isButton && request !== undefined) {
        const sent = await send(request);
        assert.equal(sent.code, 0, sent.output);
      } else {
        await run(
          `cat > /tmp/${fault.name}.sed <<'EOF'\n${fault.edits ?? ''}\nEOF\nexport NS=${fault.name} EDITOR='sed -i -f /tmp/${fault.name}.sed'\n${line}`,
        );
      }
    },
    /** Also waits for the workloads, because a pod that is starting has no finding either. */
    assertFixed: async (fault: Fault): Promise<void> => {
      await run(
        `for one in $(skein get deploy,sts,ds -n ${fault.name} -o name 2>/dev/null); do skein rollout status $one -n ${fault.name} --timeout 5m; done`,
      );
      await eventually(
        () => problemsIn(fault),
        (all) => all.length === 0,
      );
    },
  };
}

// `skein why`: shows the diagnoser's findings about the cluster, an object or a URL. It also explains where a pod can
// run, how a Deployment is spread over zones, what the loss of a machine or zone would stop, and whether policies allow a connection.

import {
  mergeFindings,
  NOT_EXAMINED,
  type FindingObject,
  type ExplanationObject,
} from '../../../actors/index.ts';
import { listFindings } from '../../client/findings.ts';
import { listEverywhere } from '../../client/own-namespaces.ts';
import type { Session } from '../../client/session.ts';
import {
  elsewhereText,
  findNamed,
  requireNamespace,
  similarText,
} from '../../objects/bare-names.ts';
import { findingText } from '../../output/finding-text.ts';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { refused, wrongUsage, unlessUnavailable } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import { fullName, targetsOf } from '../../client/resources.ts';
import { cloudflareFinding, isPublicSite } from '../cloudflare-check.ts';
import { latestChangesText } from '../latest-changes.ts';
import { zoneLossText } from '../why-zone.ts';
import { fetchForecast, forecastText } from '../../output/forecast-text.ts';
import { replicasText, priceText } from '../../zones/evacuation-text.ts';
import { collectionOf } from '../../client/any-kind.ts';

const NAME = 'why';
/** The kinds whose scheduling the resource `explanations` describes. */
const SCHEDULED = new Set(['pods', 'jobs', 'deployments']);

function explanationText(
  { status }: ExplanationObject,
  hasFindings: boolean,
  nowMs: number,
): string {
  const { summary, nodes, events, zones = [] } = status;
  const ofNodes = nodes.map(({ node, reason = 'the pod fits', remedy = '' }) => [
    node,
    reason,
    remedy,
  ]);
  const ofEvents = events.map(({ time, reason = '', message = '', count }) => [
    `${agoText(time, nowMs)} ago${count > 1 ? ` (x${count})` : ''}`,
    reason,
    message,
  ]);
  const ofZones = zones.map(({ zone, copies, ready, price, ifLost }) => [
    zone,
    String(copies),
    String(ready),
    price === undefined ? '-' : priceText(price),
    replicasText(ifLost, '+') || '-',
  ]);
  const lost = zones.flatMap(({ zone, isLost }) =>
    isLost === true
      ? `Zone ${zone} is unreachable or has no quorum, so its pods are not counted.\n`
      : [],
  );
  const zoneHeader = ['ZONE', 'COPIES', 'READY', 'PRICE OF ONE', 'IF IT IS LOST'];
  // Findings quote the verdicts and the Events that matter.
  const tables = [
    ...(ofZones.length === 0 ? [] : [formatTable([zoneHeader, ...ofZones]) + lost.join('')]),
    ...(ofNodes.length === 0 || hasFindings
      ? []
      : [formatTable([['NODE', 'REASON', 'WHAT HELPS'], ...ofNodes])]),
    ...(ofEvents.length === 0 || hasFindings
      ? []
      : [formatTable([['WHEN', 'EVENT', 'MESSAGE'], ...ofEvents])]),
  ];
  return [`${summary}\n`, ...tables].join('\n');
}

const findingsText = (findings: readonly FindingObject[]): string =>
  findings.map((finding) => findingText(finding, Date.now())).join('\n');

const isWell = (items: readonly FindingObject[]): boolean =>
  items.every(({ status }) => status.impact === 'note');

const isFailing = ({ status: { impact } }: FindingObject): boolean =>
  impact === 'outage' || impact === 'degraded';

/** What lacks ready pods, for a time that is still normal during a start. */
function startingText(starting: readonly FindingObject[], what: string): string {
  const lines = starting
    .filter(isFailing)
    .map(
      ({ status: { title, cause } }) => `  ${title}${cause === undefined ? '' : `: ${cause}`}\n`,
    );
  return lines.length === 0
    ? `No problem found ${what}.\n`
    : `Not everything is ready ${what}. That may be a normal start, so ask again in a minute:\n${lines.join('')}`;
}

async function printFindings(
  { args, terminal }: Invocation,
  items: readonly FindingObject[],
  what: string,
  listStarting?: () => Promise<readonly FindingObject[]>,
  changesText?: () => Promise<string>,
): Promise<void> {
  const format = outputFormat(args.text('output'));
  if (format === 'json' || format === 'yaml') {
    return terminal.out(
      formatValue({ kind: 'FindingList', apiVersion: 'skein.dev/v1', items }, format),
    );
  }
  const isComplete = items.every(({ status }) => status.rule !== NOT_EXAMINED);
  const where = isComplete ? what : `${what}, as far as it was examined`;
  const verdict = isWell(items) ? startingText((await listStarting?.()) ?? [], where) : '';
  // A risk does not explain a wrong answer either.
  const changes = items.some(isFailing) ? '' : ((await changesText?.()) ?? '');
  terminal.out([findingsText(items), verdict + changes].filter(Boolean).join('\n'));
}

/** For an object that does not fail itself: the faults of its users, which it may have caused. */
async function usersText(
  { client, namespace }: Session,
  about: string,
  own: readonly FindingObject[],
): Promise<string> {
  if (own.some(isFailing)) return '';
  const query = { about, users: 'true', logs: 'true' };
  const found = (await unlessUnavailable(listFindings(client, namespace, query))) ?? [];
  const faults = found.filter(isFailing);
  return faults.length === 0
    ? ''
    : `${about} does not fail itself, but it may be the cause where it is used:\n\n${findingsText(faults)}`;
}

/** Adds what fails in front of the cluster, if the cluster has a route for the URL. */
async function withEdge(
  items: readonly FindingObject[],
  url: string | undefined,
): Promise<readonly FindingObject[]> {
  const has = (rule: string): boolean => items.some(({ status }) => status.rule === rule);
  if (url === undefined || has('no-route') || !isPublicSite(new URL(url))) return items;
  const finding = await cloudflareFinding(new URL(url));
  // A loop may be the cluster's own.
  const isOwn = finding?.status.rule === 'cloudflare-loop' && has('url-fails');
  return finding === undefined || isOwn ? items : [finding, ...items];
}

/** Covers all namespaces, unless the user names one or may not see the others. */
async function whyAnything(invocation: Invocation, url: string | undefined): Promise<void> {
  const session = await invocation.session();
  const { client, namespace } = session;
  const query = url === undefined ? { logs: 'true' } : { about: url, request: 'true' };
  const list = (within: string): Promise<readonly FindingObject[]> =>
    listFindings(client, within, query);
  const listStarting = (within: string): Promise<readonly FindingObject[]> =>
    listFindings(client, within, { ...(url !== undefined && { about: url }), starting: 'true' });
  if (
    invocation.args.text('namespace') !== undefined &&
    invocation.args.isSet('all-namespaces') !== true
  ) {
    await requireNamespace(client, namespace);
    const found = await withEdge(await list(namespace), url);
    return printFindings(
      invocation,
      found,
      `in namespace ${namespace}`,
      () => listStarting(namespace),
      () => latestChangesText(client, namespace),
    );
  }
  const { items, within } = await listEverywhere(session, list);
  const where = url === undefined ? `in ${within ?? 'the cluster'}` : 'on this path';
  await printFindings(
    invocation,
    await withEdge(within === undefined ? items : mergeFindings(items), url),
    where,
    async () => mergeFindings((await listEverywhere(session, listStarting)).items),
    () => latestChangesText(client, within === undefined ? '' : namespace),
  );
}

/** Turns a bare name into KIND/NAME, and a host with or without a path into a URL. */
async function qualified(word: string, session: Session): Promise<string> {
  const [name = '', ...path] = word.split('/');
  const isKind = (await session.resources()).all.some(({ plural, singular, shortNames, group }) =>
    [plural, singular, ...shortNames].some(
      (one) => name === one || (name.startsWith(`${one}.`) && name.endsWith(`.${group}`)),
    ),
  );
  if (path.length > 0 && (isKind || !name.includes('.'))) return word;
  const [named] = await findNamed(session, name, session.namespace);
  if (named !== undefined && named.scheme === undefined) return named.target;
  if (isKind) return word;
  if (name.includes('.'))
    return `${(named ?? (await findNamed(session, name, ''))[0])?.scheme ?? 'http'}://${word}`;
  const hint =
    (await elsewhereText(session, name)) ||
    (await similarText(session, name)) ||
    ' Name other objects as KIND/NAME, such as node/m2.';
  throw refused(
    `Namespace ${session.namespace} has no pod, workload or Service ${JSON.stringify(name)}.${hint}`,
  );
}

const isUrl = (word: string): boolean => /^https?:\/\//i.test(word);

export const whyCommand: Command = {
  name: NAME,
  summary: 'Find out what is wrong with the cluster, an object or a URL, and what to do',
  usage: '[NAME | KIND/NAME | HOST | URL]',
  flags: {
    ...namespaceFlag,
    'all-namespaces': { short: 'A', help: 'without an object: all namespaces (default)' },
    from: {
      value: 'POD',
      help: 'check network policies for this client: [NAMESPACE/]NAME, an address, or `ingress`',
    },
    port: { value: 'PORT', help: 'with --from, the port of the pod, such as 80 or 53/UDP' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein why',
    'skein why https://shop.example.org/cart',
    'skein why web -n shop',
    'skein why statefulset/db',
    'skein why deployment/web -o json',
    'skein why node/m2',
    'skein why zone/paris',
    'skein why pod/web --from shop/cart --port 80',
  ],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const format = outputFormat(args.text('output'));
    const [given, ...names] = args.positionals;
    if (given !== undefined && !isUrl(given) && args.isSet('all-namespaces') === true) {
      const hint = await elsewhereText(await session(), (names[0] ?? given).split('/').at(-1)!);
      throw wrongUsage(`A name cannot be combined with -A: omit one of them.${hint}`);
    }
    const first =
      given === undefined || isUrl(given) || names.length > 0
        ? given
        : await qualified(given, await session());
    const isGeneral = first === undefined || (isUrl(first) && names.length === 0);
    if (isGeneral && (args.text('from') ?? args.text('port')) === undefined)
      return whyAnything(invocation, first);
    const { client, resources, namespace } = await session();
    const [target, ...more] = targetsOf(
      await resources(),
      first === undefined ? [] : [first, ...names],
    );
    if (target === undefined || target.name === '' || more.length > 0) {
      throw wrongUsage('Specify one object, such as pod/web, or a URL.');
    }
    const isValue = format === 'json' || format === 'yaml';
    if (target.resource.plural === 'zones') {
      const loss = await client.api.evacuations.get(target.name);
      if (isValue) return terminal.out(formatValue(loss, format));
      const forecast = await unlessUnavailable(fetchForecast(client, 'zone', target.name));
      return terminal.out(zoneLossText(loss, forecast?.claims ?? []));
    }
    const from = args.text('from');
    const port = args.text('port');
    if (port !== undefined && from === undefined) {
      throw wrongUsage('--port needs --from, the pod that connects.');
    }
    const { resource } = target;
    const about = { about: `${resource.kind}/${target.name}`, starting: 'true', logs: 'true' };
    if (!SCHEDULED.has(resource.plural) && from === undefined) {
      await collectionOf(client, resource, namespace).get(target.name);
      const findings = await listFindings(client, resource.namespaced ? namespace : '', about);
      const ofUsers =
        resource.namespaced && !isValue
          ? await usersText(await session(), about.about, findings)
          : '';
      if (ofUsers !== '')
        return terminal.out([ofUsers, findingsText(findings)].filter(Boolean).join('\n'));
      await printFindings(invocation, findings, `with ${fullName(resource, target.name)}`);
      const forecast =
        resource.kind === 'Node' && !isValue
          ? await unlessUnavailable(fetchForecast(client, 'machine', target.name))
          : undefined;
      return forecast && terminal.out(`\n${forecastText(target.name, forecast)}`);
    }
    const explanation = await client.api
      .explanations(namespace)
      .get(`${resource.plural}.${target.name}`, { query: { from, port } });
    const findings =
      from !== undefined
        ? []
        : ((await unlessUnavailable(listFindings(client, namespace, about))) ?? []);
    const status = { ...explanation.status, ...(findings.length > 0 && { findings }) };
    const texts = [
      explanationText(explanation, findings.length > 0, Date.now()),
      isValue || from !== undefined ? '' : await usersText(await session(), about.about, findings),
      findingsText(findings),
    ];
    terminal.out(
      isValue ? formatValue({ ...explanation, status }, format) : texts.filter(Boolean).join('\n'),
    );
  },
};

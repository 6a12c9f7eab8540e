// `skein alerts rules`: lists a namespace's own alerting rules with their state, or loads them from a file.

import { basename } from 'node:path';
import { readRuleText, RULE_NAMES, RULE_TEXT_LIMIT, RULES_LABEL } from '../../../actors/index.ts';
import type { AlertRuleObject } from '../../../actors/index.ts';
import { decodeText, isObject, readYaml, writeYaml } from '../../../runtime/index.ts';
import { applyManifest, placeManifest } from '../../objects/apply/apply-manifest.ts';
import { textsOf, type ManifestText } from '../../objects/apply/manifest-text.ts';
import { manifestsOf } from '../../objects/apply/manifests.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable, visible } from '../../output/table.ts';
import { everyNamespaceFlags, type Command, type Invocation } from '../../shell/command.ts';
import { EXIT, refused } from '../../shell/failure.ts';
import { listInScope } from '../alert-scope-flags.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const NAME = 'alerts rules';

interface RuleText {
  readonly source: string;
  readonly name: string;
  /** Empty unless a PrometheusRule names one. */
  readonly namespace: string;
  readonly text: string;
}

const nameOfFile = (source: string): string =>
  basename(source)
    .toLowerCase()
    .replace(/\.(ya?ml|json)$/, '')
    .replaceAll(/[^a-z\d]+/g, '-')
    .replaceAll(/^-|-$/g, '');

/** A plain rule file, or the PrometheusRules among a file's manifests. */
function ruleTextsOf({ source, bytes }: ManifestText, name: string | undefined): RuleText[] {
  const text = decodeText(bytes);
  const documents = readYaml(bytes);
  if (!documents.ok) throw refused(`${source} is not valid YAML: ${documents.error.message}.`);
  const objects = documents.value.filter((one) => isObject(one) && 'kind' in one);
  if (objects.length === 0 && text.ok) {
    return [{ source, name: name ?? nameOfFile(source), namespace: '', text: text.value }];
  }
  const found = objects
    .flatMap((one) => manifestsOf(one, source))
    .filter(({ kind }) => kind === 'PrometheusRule');
  if (found.length === 0) throw refused(`${source} has neither \`groups\` nor a PrometheusRule.`);
  return found.map((one) => ({
    source: `${source}, ${one.name}`,
    name: name ?? one.name,
    namespace: one.namespace,
    text: writeYaml(one.object['spec'] ?? {}),
  }));
}

/** Returns the number of rules. Refuses a file with an invalid rule, as Prometheus does. */
function checkRules({ source, text }: RuleText, namespace: string): number {
  if (text.length > RULE_TEXT_LIMIT) {
    throw refused(`${source} is larger than ${RULE_TEXT_LIMIT / 1_024} KiB: split it.`);
  }
  const { rules, ignored } = readRuleText(text, { namespace, reserved: RULE_NAMES });
  const errors = ignored
    .filter(({ reason }) => reason === 'invalid')
    .map(({ group, name, message }) =>
      [group && `group ${group}`, name && `rule ${name}`, message].filter(Boolean).join(': '),
    );
  if (errors.length === 0) return rules.length;
  throw refused(`${source} is invalid, so nothing was changed:\n  ${errors.join('\n  ')}`);
}

async function load({ args, terminal, session }: Invocation): Promise<void> {
  const texts: RuleText[] = [];
  for (const file of args.texts('filename')) {
    for (const one of await textsOf(file, false, terminal)) {
      texts.push(...ruleTextsOf(one, args.text('name')));
    }
  }
  const { client, namespace, resources } = await session();
  const isNamespaceGiven = args.text('namespace') !== undefined;
  const scope = { resources: await resources(), namespace, isNamespaceGiven };
  const all = texts.map((one) => {
    const labels = { [RULES_LABEL]: 'true' };
    const metadata = {
      name: `alert-rules-${one.name}`,
      ...(one.namespace !== '' && { namespace: one.namespace }),
      labels,
    };
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      data: { 'rules.yaml': one.text },
    };
    const placed = placeManifest(manifestsOf(object, one.source)[0]!, scope);
    return { placed, count: checkRules(one, placed.namespace) };
  });
  const names = all.map(({ placed }) => `${placed.namespace}/${placed.manifest.name}`);
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) {
    throw refused(`Two files would become ${twice}: load each with a --name of its own.`);
  }
  for (const { placed, count } of all) {
    const outcome = await applyManifest(client, placed, { isDryRun: false });
    const rules = `${count} alerting rule${count === 1 ? '' : 's'}`;
    terminal.out(`configmap/${placed.manifest.name} ${outcome}: ${rules} in ${placed.namespace}\n`);
  }
}

function rulesText(rules: readonly AlertRuleObject[]): string {
  const rows = rules.map(({ metadata, spec, status }) => [
    metadata.namespace,
    spec.alert || '*',
    status.state,
    String(status.alerts.length),
    spec.source,
  ]);
  const problems = rules.flatMap(({ metadata, spec, status: { error, warnings } }) =>
    [...(error === undefined ? [] : [error]), ...warnings].map(
      (text) => `${visible(`${metadata.namespace}/${spec.alert || spec.source}: ${text}`)}\n`,
    ),
  );
  const table = formatTable([['NAMESPACE', 'RULE', 'STATE', 'ALERTS', 'SOURCE'], ...rows]);
  return problems.length === 0 ? table : `${table}\n${problems.join('')}`;
}

export const alertsRulesCommand: Command = {
  name: NAME,
  summary: "List your own alerting rules, or load them from a file in Prometheus' format",
  usage: '[-f FILE]',
  flags: {
    filename: {
      short: 'f',
      value: 'FILE',
      repeatable: true,
      help: 'a rule file, or manifests with PrometheusRules; - for standard input',
    },
    name: { value: 'NAME', help: "with -f: the rules that it replaces (default: the file's name)" },
    ...everyNamespaceFlags,
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein alerts rules -f rules.yaml -n shop', 'skein alerts rules'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const format = outputFormat(args.text('output'));
    expectNoArguments(args, `Specify files with -f: -f ${args.positionals.join(' -f ')}.`);
    if (args.texts('filename').length > 0) {
      await load(invocation);
      return EXIT.done;
    }
    const found = await listInScope(invocation, (api) => api.alertRules, 'rules');
    if (format === 'json' || format === 'yaml') terminal.out(formatValue(found, format));
    else if (found.items.length > 0) terminal.out(rulesText(found.items));
    else terminal.out('No rules besides the built-in ones. Add some: skein alerts rules -f FILE\n');
    return EXIT.done;
  },
};

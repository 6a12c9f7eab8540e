// Casts values to their canonical types. The schema allows strings almost everywhere, since interpolation gives strings.

import { formatPath, type Diagnostics } from './diagnostics.ts';
import { KEY_VALUE_MAPS } from './long-syntax.ts';
import { splitShellWords } from './shell-words.ts';
import { itemsOf, rewriter, textOf, treeOf, type Rule } from './tree.ts';
import { parseBytes, parseDuration } from './units.ts';

type Cast = Rule<Diagnostics>;

/** Casts scalars other than null. `parse` returns undefined for text that is not as `expected`. */
const cast =
  (expected: string, parse: (text: string) => unknown): Cast =>
  (node, diagnostics, path) => {
    if (typeof node.value === 'object') return node;
    const value = parse(String(node.value));
    if (value !== undefined) return treeOf(node.at, value);
    const found = JSON.stringify(node.value);
    diagnostics.error(node.at, `${formatPath(path)} is ${found}, but must be ${expected}.`);
    return node;
  };

const parseInteger = (text: string): number | undefined =>
  /^[+-]?\d+$/.test(text) ? Number(text) : undefined;

const toText = cast('a string', (text) => text);
const toInteger = cast('a whole number', parseInteger);
const toCount = cast('a whole number, 0 or more', (text) =>
  text.startsWith('-') ? undefined : parseInteger(text),
);
const toNumber = cast('a number', (text) =>
  /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Number(text) : undefined,
);
const toBoolean = cast('true or false', (text) => {
  if (/^(true|y|yes|on)$/i.test(text)) return true;
  return /^(false|n|no|off)$/i.test(text) ? false : undefined;
});
const toDuration = cast('a duration such as 30s or 1m30s', parseDuration);
const toBytes = cast('a size such as 512m or 2g', parseBytes);
const toDeviceCount = cast('"all" or a whole number', (text) =>
  text.toLowerCase() === 'all' ? -1 : parseInteger(text),
);
const toOctal = cast('an octal mode such as 0440', (text) =>
  /^[0-7]+$/.test(text) ? `0${parseInt(text, 8).toString(8)}` : undefined,
);

/** YAML has already converted an octal number. */
const toFileMode: Cast = (node, diagnostics, path) => {
  const value = typeof node.value === 'number' ? node.value.toString(8) : node.value;
  return toOctal({ ...node, value }, diagnostics, path);
};

const nullToEmpty: Cast = (node, diagnostics, path) =>
  toText({ ...node, value: node.value ?? '' }, diagnostics, path);

const toArguments: Cast = (node, diagnostics, path) => {
  if (typeof node.value !== 'string') return node;
  const split = splitShellWords(node.value);
  const subject = formatPath(path);
  if (split === undefined) {
    const fault = `has an unclosed quote or an unquoted parenthesis: ${node.value.trim()}`;
    diagnostics.error(node.at, `${subject} ${fault}. Correct it, or write a list of arguments.`);
    return node;
  }
  if (split.dropped !== '') {
    const fault = `is not run by a shell, so "${split.dropped}" is dropped`;
    diagnostics.warn(
      'command-cut',
      node.at,
      `${subject} ${fault}. Write sh -c '…' to run all of it.`,
    );
  }
  return treeOf(node.at, split.words);
};

const HOOK = 'services.*.(pre_start.*|post_start.*|pre_stop.*|develop.watch.*.exec)';
const UPDATE = 'services.*.deploy.(update|rollback)_config';
const RESOURCES = 'services.*.deploy.resources.*';

/** The schema allows no string here, but Compose allows a variable. */
export const castBeforeSchema = rewriter<Diagnostics>({
  'services.*.depends_on.*.required': toBoolean,
});

export const castValues = rewriter<Diagnostics>({
  [`(services.*.(environment|build.args|build.ssh)|${HOOK}.environment).*`]: toText,
  [`${KEY_VALUE_MAPS}.*`]: nullToEmpty,
  '(services.*.networks|networks|volumes|secrets).*.driver_opts.*': toText,
  'services.*.(logging.options|storage_opt).*': nullToEmpty,
  'services.*.((expose|group_add).*|ports.*.published|build.(provenance|sbom))': toText,
  'services.*.provider.options.*': (node) =>
    Array.isArray(node.value) ? node : { ...node, value: [node] },
  'services.*.provider.options.*.*': toText,
  [`(services.*.(command|entrypoint)|${HOOK}.command)`]: toArguments,
  'services.*.dns': (node) => ({ ...node, value: itemsOf(node).filter((item) => textOf(item)) }),
  'services.*(.build)?.extra_hosts': (node) => ({
    ...node,
    value: itemsOf(node).toSorted((one, other) => (textOf(one)! < textOf(other)! ? -1 : 1)),
  }),
  'services.*.pull_policy': (node) =>
    node.value === 'if_not_present' ? { ...node, value: 'missing' } : node,

  'services.*.(attach|init|oom_kill_disable|privileged|read_only|stdin_open|tty)': toBoolean,
  'services.*.(build.(no_cache|pull|privileged)|healthcheck.disable)': toBoolean,
  'services.*.(networks.*.use_service_name_alias|depends_on.*.restart|env_file.*.required|triggers.manual)':
    toBoolean,
  'services.*.volumes.*.(read_only|volume.nocopy|bind.create_host_path)': toBoolean,
  [`${HOOK}.(privileged|per_replica)`]: toBoolean,
  'networks.*.(internal|attachable|enable_ipv4|enable_ipv6)': toBoolean,
  '(networks|volumes|configs|secrets).*.external': toBoolean,

  'services.*.(cpu_(count|period|quota|rt_period|rt_runtime|shares)|oom_score_adj)': toInteger,
  'services.*.(pids_limit|(build.)?ulimits.*(.soft|.hard)?)': toInteger,
  [`${RESOURCES}.(pids|generic_resources.*.discrete_resource_spec.value)`]: toInteger,
  'services.*.(scale|healthcheck.retries|ports.*.target|volumes.*.tmpfs.mode)': toCount,
  'services.*.deploy.(replicas|restart_policy.max_attempts|placement.max_replicas_per_node)':
    toCount,
  [`(${UPDATE}.parallelism|services.*.blkio_config(.weight_device.*)?.weight)`]: toCount,
  [`(services.*.(cpus|cpu_percent)|${RESOURCES}.cpus|${UPDATE}.max_failure_ratio)`]: toNumber,
  [`(services.*.gpus|${RESOURCES}.devices).*.count`]: toDeviceCount,
  'services.*.(configs|secrets|build.secrets).*.mode': toFileMode,
  'services.*.umask': (node, ...rest) => (node.value === null ? node : toFileMode(node, ...rest)),

  'services.*.(mem_(limit|reservation|swappiness)|memswap_limit|(build.)?shm_size)': toBytes,
  [`(${RESOURCES}.memory|services.*.(volumes.*.tmpfs.size|blkio_config.*.*.rate))`]: toBytes,
  'services.*.healthcheck.(interval|timeout|start_period|start_interval)': toDuration,
  'services.*.(stop_grace_period|deploy.restart_policy.(delay|window))': toDuration,
  [`${UPDATE}.(delay|monitor)`]: toDuration,
});

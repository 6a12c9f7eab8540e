// `skein create` for namespaces, ResourceQuotas, PodDisruptionBudgets and PriorityClasses.

import { wrongUsage } from '../../shell/failure.ts';
import {
  givenFields,
  listed,
  neededText,
  numberOrText,
  pairsOf,
  type Maker,
} from './maker-flags.ts';

const namespace: Maker = {
  kind: 'namespace',
  aliases: ['ns'],
  namespaced: false,
  summary: 'Create a namespace',
  examples: ['skein create namespace shop'],
  make: () => ({ apiVersion: 'v1', kind: 'Namespace' }),
};

const quota: Maker = {
  kind: 'quota',
  aliases: ['resourcequota'],
  summary: 'Create a ResourceQuota',
  usage: '--hard KIND=AMOUNT,…',
  flags: {
    hard: { value: 'KIND=AMOUNT,…', help: 'the limits: cpu=4,memory=8Gi,pods=20' },
    scopes: { value: 'SCOPE,…', help: 'only for such pods: BestEffort, NotTerminating …' },
  },
  examples: ['skein create quota small --hard cpu=4,memory=8Gi,pods=20'],
  make: (order) => {
    const scopes = listed(order.args, 'scopes');
    return {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      spec: givenFields({
        hard: pairsOf(order, 'hard'),
        scopes: scopes.length === 0 ? undefined : scopes,
      }),
    };
  },
};

const disruptionBudget: Maker = {
  kind: 'poddisruptionbudget',
  aliases: ['pdb'],
  summary: 'Create a PodDisruptionBudget',
  usage: '--selector KEY=VALUE,… --min-available N',
  flags: {
    selector: { value: 'KEY=VALUE,…', help: 'for pods with these labels' },
    'min-available': { value: 'N', help: 'pods that must stay available: 2, or 50%' },
    'max-unavailable': { value: 'N', help: 'pods that may be unavailable at once: 1, or 25%' },
  },
  examples: ['skein create poddisruptionbudget web --selector app=web --min-available 1'],
  make: (order) => {
    const { args } = order;
    neededText(order, 'selector');
    const amounts = ['min-available', 'max-unavailable'].map((flag) => {
      const text = args.text(flag);
      if (text === undefined || /^\d+%?$/.test(text)) return text;
      throw wrongUsage(
        `--${flag} ${JSON.stringify(text)} is not a number or a percentage, such as 2 or 50%.`,
      );
    });
    if (amounts.filter((one) => one !== undefined).length !== 1) {
      throw wrongUsage('Specify either --min-available or --max-unavailable.');
    }
    const [minAvailable, maxUnavailable] = amounts.map((text) => text && numberOrText(text));
    return {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      spec: givenFields({
        minAvailable,
        maxUnavailable,
        selector: { matchLabels: pairsOf(order, 'selector') },
      }),
    };
  },
};

const PREEMPTION = ['PreemptLowerPriority', 'Never'];

const priorityClass: Maker = {
  kind: 'priorityclass',
  aliases: ['pc'],
  namespaced: false,
  summary: 'Create a PriorityClass',
  usage: '--value N',
  flags: {
    value: { value: 'N', help: 'the priority, up to 1000000000' },
    'global-default': { help: 'for pods that name no class' },
    'preemption-policy': { value: 'HOW', help: 'PreemptLowerPriority (default) or Never' },
    description: { value: 'TEXT', help: 'when to use it' },
  },
  examples: ['skein create priorityclass urgent --value 1000 --description "What must not wait"'],
  make: (order) => {
    const { args } = order;
    const value = neededText(order, 'value');
    if (!/^-?\d{1,10}$/.test(value)) {
      throw wrongUsage(`--value ${JSON.stringify(value)} is not a whole number.`);
    }
    const preemptionPolicy = args.text('preemption-policy') ?? PREEMPTION[0]!;
    if (!PREEMPTION.includes(preemptionPolicy)) {
      const known = PREEMPTION.join(', ');
      throw wrongUsage(`--preemption-policy ${preemptionPolicy} is not one of ${known}.`);
    }
    return {
      apiVersion: 'scheduling.k8s.io/v1',
      kind: 'PriorityClass',
      value: Number(value),
      preemptionPolicy,
      ...givenFields({
        description: args.text('description'),
        globalDefault: args.isSet('global-default') === true ? true : undefined,
      }),
    };
  },
};

export const policyMakers: readonly Maker[] = [namespace, quota, disruptionBudget, priorityClass];

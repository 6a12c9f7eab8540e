// ClusterTrustBundle: the certificates of authorities, which pods of all namespaces can have as a file.

import { column, nameColumn } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { invalid, tooLong, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, unchanged } from '../rules/field-rules.ts';
import { pathSegmentProblems, subdomainProblems } from '../../values/name-rules.ts';
import type { ClusterTrustBundle } from './certificate-kinds.ts';
import { certificateIn, pemBlocks } from './pem-blocks.ts';
import { validateSignerName } from './signer-rules.ts';

type Errors = readonly FieldError[];

const BUNDLE_LIMIT = 1_024 * 1_024;

const signerOf = ({ spec }: Readonly<ClusterTrustBundle>): string => spec?.signerName ?? '';

export const clusterTrustBundleKind: KindDefinition<'ClusterTrustBundle'> = {
  names: {
    kind: 'ClusterTrustBundle',
    group: 'certificates.k8s.io',
    version: 'v1',
    plural: 'clustertrustbundles',
    singular: 'clustertrustbundle',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'certificates.v1.ClusterTrustBundle',
  subresources: [],
  columns: [
    nameColumn(),
    column(
      'SignerName',
      'The signer whose trust anchors it holds.',
      (one) => signerOf(one) || '<none>',
    ),
  ],
  selectableFields: { 'spec.signerName': signerOf },
  strategy: {
    nameProblems: pathSegmentProblems,
    setDefaults: () => undefined,
    validate: (bundle) => {
      const name = bundle.metadata?.name ?? '';
      const signer = signerOf(bundle);
      return [
        ...invalidBecause('metadata.name', name, bundleNameProblems(name, signer)),
        ...(signer === '' ? [] : validateSignerName(signer, 'spec.signerName')),
        ...validateAnchors(bundle.spec?.trustBundle ?? '', 'spec.trustBundle'),
      ];
    },
    validateUpdate: (next, old) => unchanged('spec.signerName', signerOf(next), signerOf(old)),
    hasStatus: false,
    countsGenerations: false,
  },
};

/** A bundle's name begins with its signer's name, so that no signer can take another signer's names. */
export function bundleNameProblems(name: string, signer: string): readonly string[] {
  if (signer === '') {
    return name.includes(':')
      ? ['ClusterTrustBundle without signer name must not have ":" in its name']
      : subdomainProblems(name);
  }
  const prefix = `${signer.replaceAll('/', ':')}:`;
  return name.startsWith(prefix)
    ? subdomainProblems(name.slice(prefix.length))
    : [`ClusterTrustBundle for signerName ${signer} must be named with prefix ${prefix}`];
}

function validateAnchors(text: string, path: string): Errors {
  if (text.length > BUNDLE_LIMIT) return [tooLong(path, BUNDLE_LIMIT)];
  const refusal = (detail: string): Errors => [invalid(path, '<value omitted>', detail)];
  const blocks = pemBlocks(text);
  if (blocks.length === 0) return refusal('at least one trust anchor must be provided');
  const firsts = new Map<string, number>();
  return blocks.flatMap((block, i) => {
    const certificate = certificateIn(block);
    if (typeof certificate === 'string') return refusal(`entry ${i} ${certificate}`);
    if (!certificate.ca) return refusal(`entry ${i} does not have the CA bit set`);
    const first = firsts.getOrInsert(block.body, i);
    return first === i ? [] : refusal(`duplicate trust anchor (indices [${first} ${i}])`);
  });
}

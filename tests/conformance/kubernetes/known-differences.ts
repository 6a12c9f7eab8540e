// The intentional differences between Skein and kube-apiserver. An unused entry fails the tests.

import type { Difference } from './differences.ts';

export interface KnownDifference {
  /** Why it is right as it is. */
  readonly because: string;
  /** The paths in the response. */
  readonly at: RegExp;
  /** `POST /api/v1/…`; default any. */
  readonly asked?: RegExp;
  /** JSON of the body; default any. */
  readonly sent?: RegExp;
  /** JSON of what each says there, `undefined` where it says nothing; default anything. */
  readonly kubernetes?: RegExp;
  readonly skein?: RegExp;
}

const NOTHING = /^undefined$/;

export const knownDifferences: readonly KnownDifference[] = [
  {
    because: 'what cannot be read is the fault of who sent it, not of the server',
    at: /^answer$/,
    kubernetes: /"code":500/,
    skein: /"code":4/,
  },
  {
    because:
      'a definition has its names with the first answer, and from then on keeps its objects from staying behind',
    at: /^object\.(status\.(acceptedNames\.\w+|conditions)|(rows\[0\]\.object\.)?metadata\.finalizers)$/,
    asked: /\/customresourcedefinitions/,
    kubernetes: /^(undefined|"")$/,
  },
  {
    because: 'what is wrong with a pod is told before whom it names is looked for',
    at: /^answer$/,
    asked: /^POST .*\/pods\b/,
    kubernetes: /"code":403/,
    skein: /"code":422/,
  },
  {
    because: 'items of lists say what they are: most go out as they are stored',
    at: /^object\.items\[\d+\]\.(apiVersion|kind)$/,
    kubernetes: NOTHING,
  },
  {
    because: 'no pod waits five minutes for a node that is gone: others take over within seconds',
    at: /spec\.tolerations$/,
    kubernetes: /node\.kubernetes\.io\/not-ready/,
  },
  {
    because: 'a node is not tainted before it is known to be away',
    at: /\bspec(\.taints)?$/,
    asked: /\/nodes/,
    kubernetes: /node\.kubernetes\.io\/not-ready/,
  },
  {
    because: 'Go prints structures that hold nothing',
    at: /^object\.(items\[\d+\]\.)?(status(\.\w+)?|spec(\.metadata|\.devices)?|spec\.spec(\.devices)?|spec\.jobTemplate\.(spec\.template\.)?metadata|spec\.volumeClaimTemplates\[\d+\]\.spec\.resources)$/,
    kubernetes: /^\{("devices":\{\})?\}$|"Port":0|"machineID":""/,
    skein: NOTHING,
  },
  {
    because: 'annotations are no work for a controller of deployments: the generation stays',
    at: /metadata\.generation$/,
    asked: /\/deployments/,
  },
  {
    because:
      'changes of the templates of daemon sets are counted in an annotation, as they always were',
    at: /metadata\.annotations$/,
    kubernetes: NOTHING,
    skein: /deprecated\.daemonset\.template\.generation/,
  },
  {
    because: 'only the server counts generations',
    at: /metadata\.generation$/,
    asked: /\/configmaps/,
    skein: NOTHING,
  },
  {
    because: 'a namespace that ends says so as all objects do',
    at: /^object\.metadata\.deletionGracePeriodSeconds$/,
    asked: /\/namespaces\//,
    kubernetes: NOTHING,
  },
  {
    because: 'what changes nothing is not written, so no revision is lost by it',
    at: /^answer$/,
    asked: /^PUT .*\/persistentvolume/,
    kubernetes: /"code":409/,
    skein: /"code":200/,
  },
  {
    because: 'a body that is no object cannot be read, whatever it is for',
    at: /^answer$/,
    asked: /\/bodies\/configmaps/,
    skein: /"code":400/,
  },
  {
    because: 'a path says whose object it is: the body need not',
    at: /^answer$/,
    asked: /^PUT .*\/(conflicts\/configmaps\/a|services\/services\/c)/,
    kubernetes: /"code":400/,
    skein: /"code":200/,
  },
  {
    because: 'fewer than no objects cannot be listed',
    at: /^answer$/,
    asked: /limit=-1/,
  },
  {
    because: 'whatever is asked, answers are JSON',
    at: /^(object|reason)$/,
    asked: /\/nothing\/v1|several-versions\.example\.com\/v1/,
    kubernetes: /404 page not found|^undefined$/,
  },
  {
    because:
      'accounts come into pods by an admission whose controllers do not run beside the real server',
    at: /^answer$|spec\.serviceAccount(Name)?$|^object\.items$/,
    asked: /\/pods/,
    kubernetes: /^undefined$|^\[.*\]$|"spec\.serviceAccountName":/,
    skein: /^("default"|undefined|\[\])$|"code":200/,
  },
  {
    because: 'a list that must be there is there, though it be empty',
    at: /^object\.(items\[\d+\]\.)?(spec\.(limits|drivers|podFailurePolicy\.rules)|status\.currentMetrics)$/,
    kubernetes: NOTHING,
    skein: /^\[\]$/,
  },
  {
    because: 'what the published schema requires must be there, though a zero be meant',
    at: /^answer$/,
    kubernetes: /"code":20/,
    skein: /"causes":\{"(spec|[\w.]*ownerReferences[\w.[\]]*)":\["FieldValueRequired"\]/,
  },
  {
    because: 'a time may come without its microseconds, and gets them',
    at: /^(answer|causes\..*)$/,
    asked: /\/leases/,
    kubernetes:
      /"code":[45]00|\{"patch":\["FieldValueInvalid"\]\}|^\["FieldValueInvalid"\]$|^undefined$/,
  },
  {
    because:
      'who asks for a certificate is said by the server: what the body says of it is not read',
    at: /^answer$/,
    asked: /\/certificatesigningrequests/,
    kubernetes: /"code":[45]00|\{"patch":\["FieldValueInvalid"\]\}/,
    skein: /"code":20/,
  },
  {
    because: 'a column says which type its cells have',
    at: /^object\.columnDefinitions\[\d+\]\.type$/,
    asked: /\/(deployments|horizontalpodautoscalers|controllerrevisions|cronjobs|storageclasses)\b/,
  },
  {
    because: 'only the first column names the object',
    at: /^object\.columnDefinitions\[1\]\.format$/,
    asked: /\/volumeattachments/,
  },
  {
    because: 'tables tell more: the age of a template, the class and the room of a capacity',
    at: /^object\.(columnDefinitions|rows\[\d+\]\.cells)$/,
    asked: /\/(podtemplates|csistoragecapacities)/,
  },
  {
    because: 'a list at resourceVersion 0 has pages too',
    at: /^object\.(items|metadata\.(continue|remainingItemCount))$/,
    asked: /limit=1&resourceVersion=0/,
  },
  {
    because: 'what a JSON patch replaces must be there, as its standard says',
    at: /^answer$/,
    asked: /json-patches\/deployments\/a/,
    kubernetes: /"code":20/,
    skein: /"code":422/,
  },
  {
    because: 'data of any shape can be patched',
    at: /^answer$/,
    asked: /^PATCH .*\/controllerrevisions\//,
    kubernetes: /"code":500/,
  },
  {
    because: 'no class of attributes is kept from going: no volume needs it to work',
    at: /^answer$|metadata\.(finalizers|deletion\w+)$/,
    asked: /\/volumeattributesclasses/,
    kubernetes: /vac-protection|^("NOW"|0|\{"code":200\})$/,
  },
  {
    because: 'nobody waits for a change of a storage driver, so none is counted',
    at: /metadata\.generation$/,
    asked: /\/csidrivers/,
    skein: NOTHING,
  },
  {
    because: 'an object has the defaults of the version in which it is read',
    at: /^object\.spec\.colour$/,
    asked: /several-versions\.example\.com\/v2/,
    kubernetes: NOTHING,
  },
  {
    because: 'verbs are in the order of the alphabet, for all kinds alike',
    at: /^order of object\.resources\[0\]\.verbs$/,
  },
  {
    because: 'a wrong scale is told at the field that was sent',
    at: /^causes\.(\.spec\.size|spec\.replicas)$/,
    asked: /\/widgets\/a\/scale/,
  },
  {
    because:
      'what does no harm stays accepted: a class without a balancer, tokens in secrets without tokens',
    at: /^answer$/,
    kubernetes: /"spec\.(loadBalancerClass|serviceAccountTokenInSecrets)":/,
    skein: /"code":20/,
  },
  {
    because:
      'rules for restarts work without a policy of the container: that of the pod follows them',
    at: /^answer$/,
    kubernetes: /\{"[^"]*ontainers\[\d+\]\.restartPolicy":\["FieldValueRequired"\]\}/,
    skein: /"code":20/,
  },
  {
    because: 'a hook may sleep for longer than its pod has: it ends with the pod',
    at: /^answer$/,
    kubernetes: /\.sleep":/,
    skein: /"code":20/,
  },
  {
    because: 'an autoscaler finds what it scales without being told the group',
    at: /^answer$/,
    kubernetes: /\{"spec\.scaleTargetRef\.apiVersion":\["FieldValueInvalid"\]\}/,
    skein: /"code":20/,
  },
  {
    because: 'what a volume is to be made from is not dropped in silence: it is kept',
    at: /spec\.dataSource(Ref)?$/,
    kubernetes: NOTHING,
  },
  {
    because: 'what a volume is to be made from is not dropped in silence: it is judged',
    at: /^answer$/,
    asked: /\/persistentvolumeclaims/,
    sent: /"dataSource"/,
    skein: /"code":422/,
  },
  {
    because: 'no volume is smaller than nothing',
    at: /^answer$/,
    kubernetes: /"code":20/,
    skein: /\{"maximumVolumeSize":/,
  },
  {
    because: 'a pod with gates has not changed yet, so its condition has no time',
    at: /^object\.status\.conditions\[0\]\.lastTransitionTime$/,
    sent: /"schedulingGates"/,
    skein: NOTHING,
  },
  {
    because:
      'a pod has the resources that it was given: what it needs as a whole is worked out when it is placed',
    at: /^object\.spec\.resources\.(requests|limits)(\.\w+)?$/,
    skein: NOTHING,
  },
  {
    because: 'features that the real server has switched off are kept',
    at: /lifecycle(\.stopSignal)?$/,
    sent: /"stopSignal"/,
    kubernetes: NOTHING,
  },
  {
    because: 'who may not look after devices is forbidden to, as with other rights',
    at: /^answer$/,
    sent: /"adminAccess":true/,
    kubernetes: /adminAccess":\["FieldValueForbidden/,
    skein: /"code":403/,
  },
  {
    because: 'a cell has the type that its column says',
    at: /^object\.rows\[\d+\]\.cells\[\d+\]$/,
    asked: /\/(flowschemas|prioritylevelconfigurations)/,
    kubernetes: /^\d+$/,
  },
  {
    because: 'an object that does not say how many it wants can be scaled, from none',
    at: /^answer$/,
    asked: /^GET .*\/widgets\/b\/scale/,
    kubernetes: /"code":500/,
  },
  {
    because: 'an object of another kind cannot be read, whoever brought the kind',
    at: /^answer$/,
    sent: /"kind":"Gadget"/,
    kubernetes: /\{"kind":\["FieldValueInvalid/,
    skein: /"code":400/,
  },
  {
    because: 'accounts and definitions have the columns that they have in Kubernetes 1.34',
    at: /^object\.(columnDefinitions|rows\[\d+\]\.cells)$/,
    asked: /\/(serviceaccounts|customresourcedefinitions)\b/,
  },
  {
    because: 'the drivers of a node report no health, so they have no status',
    at: /^answer$/,
    asked: /\/csinodes\/[^/]+\/status/,
    skein: /"code":404/,
  },
  {
    because: 'a container that is over before any resize may say that it would restart for one',
    at: /^answer$/,
    kubernetes:
      /\{"[^"]*initContainers\[\d+\]\.resizePolicy\[\d+\]\.restartPolicy":\["FieldValueInvalid"\]\}/,
    skein: /"code":20/,
  },
  {
    because: 'ordinals start at zero without saying so',
    at: /spec\.ordinals\.start$/,
    kubernetes: /^0$/,
    skein: NOTHING,
  },
];

const says = (pattern: RegExp | undefined, value: unknown): boolean =>
  pattern?.test(JSON.stringify(value) ?? 'undefined') ?? true;

/** The entry that explains a difference. */
export const explanationOf = (difference: Difference): KnownDifference | undefined =>
  knownDifferences.find(
    ({ at, asked, sent, kubernetes, skein }) =>
      at.test(difference.at) &&
      (asked?.test(`${difference.question.method} ${difference.question.target}`) ?? true) &&
      says(sent, difference.question.body) &&
      says(kubernetes, difference.kubernetes) &&
      says(skein, difference.skein),
  );

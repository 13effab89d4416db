/** A resource that exceeded a quota, with the amounts reported by the API server. */
export interface QuotaShortage {
  resource: string;
  requested: string;
  used: string;
  hard: string;
}

/** Parses `requested: pods=1, used: pods=10, limited: pods=10` into one entry per resource. */
export function parseQuotaShortages(detail: string): QuotaShortage[] {
  const parseSection = (name: string): Map<string, string> => {
    const text = new RegExp(`\\b${RegExp.escape(name)}: ([^:]{1,600})`).exec(detail)?.[1] ?? '';
    return new Map(
      [...text.matchAll(/([A-Za-z0-9][\w./-]{0,200})=([\w.+-]{0,40}\w)/g)].map(([, key = '', value = '']) => [
        key,
        value,
      ]),
    );
  };
  const [requested, used, hard] = [parseSection('requested'), parseSection('used'), parseSection('limited')];
  return [...requested].map(([resource, amount]) => ({
    resource,
    requested: amount,
    used: used.get(resource) ?? '?',
    hard: hard.get(resource) ?? '?',
  }));
}

/** Formats a shortage as `pods (10 of 10 used, 1 more requested)`. */
export const formatQuotaShortage = ({ resource, requested, used, hard }: QuotaShortage): string =>
  `${resource} (${used} of ${hard} used, ${requested} more requested)`;

/** The admission check that rejected a pod. */
export type AdmissionErrorKind =
  | 'quota-exceeded'
  | 'resources-required'
  | 'out-of-range'
  | 'security-level'
  | 'security-constraint'
  | 'account-missing'
  | 'webhook-unavailable'
  | 'policy-denied'
  | 'namespace-terminating';
/** A parsed admission error. `name` identifies the quota, ServiceAccount or webhook involved. */
export interface AdmissionError {
  is: AdmissionErrorKind;
  name?: string;
  /** The part of the message that is specific to this pod. */
  detail: string;
}

/**
 * Tried in order. Taken from the ResourceQuota, LimitRanger, ServiceAccount, PodSecurity and webhook admission plugins
 * of kube-apiserver 1.20 to 1.36. Capitalization and surrounding text vary by version.
 */
const patterns: readonly { is: AdmissionErrorKind; pattern: RegExp }[] = [
  { is: 'quota-exceeded', pattern: /exceeded quota: (?<name>[^\s,]{1,253}),?(?<detail>[^\n]{0,1500})/i },
  { is: 'quota-exceeded', pattern: /insufficient quota to (?<detail>match these scopes: [^\n]{0,600})/i },
  { is: 'resources-required', pattern: /failed quota: (?<name>[^\s:]{1,253}): (?<detail>must specify [^\n]{0,1500})/i },
  { is: 'webhook-unavailable', pattern: /failed calling webhook "(?<name>[^"]{1,253})":?(?<detail>[^\n]{0,1500})/i },
  // A policy's own words must not be taken for one of the errors below.
  { is: 'policy-denied', pattern: /["'] denied (?:the )?request(?<detail>)/i },
  {
    is: 'security-level',
    pattern: /violates PodSecurity "(?<name>[a-z]{1,20})(?::[^"]{0,40})?":?(?<detail>[^\n]{0,1500})/i,
  },
  {
    is: 'security-constraint',
    pattern:
      /unable to validate against any (?<name>security context constraint|pod security policy):?(?<detail>[^\n]{0,1500})/i,
  },
  {
    is: 'security-constraint',
    pattern:
      /(?<detail>PodSecurityPolicy: unable to admit pod[^\n]{0,1500}|no providers available to validate pod request)/i,
  },
  {
    is: 'account-missing',
    pattern:
      /error looking up service account [^\s/:]{1,63}\/(?<name>[^\s:]{1,253}):(?<detail>[^\n]{0,300}not found[^\n]{0,100})/i,
  },
  { is: 'account-missing', pattern: /serviceaccounts? "(?<name>[^"]{1,253})" (?<detail>not found)/i },
  {
    is: 'out-of-range',
    pattern:
      /(?<detail>(?:(?:minimum|maximum) \S{1,100} usage per (?:Container|Pod|PersistentVolumeClaim) is|\S{1,100} max limit to request ratio per (?:Container|Pod|PersistentVolumeClaim) is)[^\n]{0,1500})/i,
  },
  // A template with such values fails validation, so the limit must be a LimitRange default added to the pod.
  {
    is: 'out-of-range',
    pattern:
      /(?<detail>requests: Invalid value: [^\n]{1,100} must be less than or equal to [^\n]{1,200} limit[^\n]{0,200})/i,
  },
  { is: 'namespace-terminating', pattern: /namespace (?<name>[^\s]{1,63}) because it is being terminated(?<detail>)/i },
];

/** Parses an admission error from the API server. Returns undefined if it is not recognized. */
export function parseAdmissionError(message: string): AdmissionError | undefined {
  const text = message.slice(0, 8000);
  for (const { is, pattern } of patterns) {
    const groups = pattern.exec(text)?.groups;
    if (groups === undefined) continue;
    const detail = (groups.detail ?? '').trim();
    return { is, detail, ...(groups.name === undefined ? {} : { name: groups.name }) };
  }
  return undefined;
}

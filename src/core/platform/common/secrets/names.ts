// Decides from a name and a value whether the value is a credential.
import { LRUCache } from 'lru-cache';
import { isKeyId, removePublicForms } from './standard-forms.ts';
import { isOptionName, isRouteSegment } from './words.ts';

/** `secret`: the value is a credential. `suspect`: it is one unless it reads like a name or a setting. */
export type NameClass = 'secret' | 'suspect' | 'other';

/** The word for password in other languages. A password that is a plain word is recognized only by its key. */
const translations =
  'kennwort|wachtwoord|l[oö]senord|contrase[nñ]a|senha|salasana|has[lł]o|heslo|parola|mot_?de_?passe';

/** Matches part of every name that is not of the class `other`. */
export const nameKeywords = `${translations}|pass|pw|psw|secret|token|key|cred|auth|cookie|salt|pepper|sig|psk|licen[cs]e|sess|seed|hmac|jwt|bearer|mnemonic|community|otp|encrypt|login|app_?id|(?<![a-z])(?:pin|pat|sk|sas|sid|code)(?![a-z])`;

// The patterns below match names in snake case.
const secretEnding = new RegExp(
  `(?:${[
    translations,
    'passw(?:or[dt]|d)s?|pass_?(?:phrase|code)|[a-z_]pwd|pswd?|secret|token|credentials?|mnemonic',
    '(?:_|require|db|pg|ssh|store|key|root|admin|user|smtp|bind|auth)(?:pass|pw)',
    '(?:^|_)(?:creds|salt|pepper|psk|pin|authorization|masterauth)|(?:erlang|release|auth|secret)_cookie|setcookie',
    '(?:api|app|access|account|admin|auth|client|crypt(?:ion|o)?|hmac|jwt|licen[cs]e|master|priv(?:ate)?|secret|security|shared|sign(?:ing)?|subscription|unseal|write)_?keys?',
    '(?:redis|redis_?cli|basic|4_?j)_auth|snmp_community|r[ow]community|(?:seed|recovery)_phrase',
  ].join('|')})$`,
);
const suspectWord =
  /passw|secret|token|credential|key$|sess(?:ion)?_?id|(?:auth|access|recovery|backup)_code|(?:^|_)(?:pass|pwd?|keys?|auth|cookies?|sig|signature|licen[cs]e|session|seed|hmac|jwt|bearer|community|t?otp|pat|sk|sas|sid|salts?)(?:_|$)|(?:encrypt|login|appid)$/;
const qualifiers =
  /(?:_?\d+|_(?:base|b|hex|hash|value|data|string|plain|text|raw|old|new|previous|prod|staging|dev)){1,3}$/;
/** Names of addresses, references and options. Diagnosis needs their values. */
const settingEnding =
  /(?:^|_)(?:urls?|uri|hosts?|hostname|addr|address|endpoint|server|service|port|names?|namespace|ref|arn|path|file|dir|ttl|timeout|expiry|seconds|enabled|type|backend|provider|encoder|policy|mode|method|algorithm|length|size|count|version|image|prefix|error|exception|at|time)$|(?:topology|partition|cache|sort|foreign|idempotency|public|label|object|group|issue|item|correlation)_key$|(?:proxy|cgi|uwsgi|grpc)_pass$|(?:existing|pull|tls)_secret$|^checksum_|(?:^|_)max_(?:[a-z]+_)?tokens$/;

const classes = new LRUCache<string, NameClass>({ max: 5000 });

/** Converts a name in any convention to lower-case words joined by underscores. */
export const toSnakeCase = (name: string): string =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1_$2')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '_')
    .replace(/^_|_$/g, '');

function classify(name: string): NameClass {
  const words = toSnakeCase(name);
  if (settingEnding.test(words)) return 'other';
  const stem = words.replace(/\d+/g, (digits) => digits.slice(-1)).replace(qualifiers, '');
  if (secretEnding.test(stem) || /^(?:[Pp]wd|pass)$/.test(name)) return 'secret';
  return suspectWord.test(stem) ? 'suspect' : 'other';
}

/** Classifies the name of a variable, field, flag or header, in any naming convention. */
export function classifyName(name: string): NameClass {
  const ending = name.slice(-80);
  const cached = classes.get(ending);
  if (cached !== undefined) return cached;
  const nameClass = classify(ending);
  // A substring keeps its whole text in memory, so the cache gets a copy.
  classes.set(structuredClone(ending), nameClass);
  return nameClass;
}

/** Whether a value is empty, a switch or a reference to where the credential is kept. */
export const isReference = (value: string): boolean =>
  /^(?:|[Tt]rue|[Ff]alse|yes|no|YES|NO|on|off|null|none|\*+|\$\(.*|\$\{[\w.:]+\}?|\$[A-Z_]+|\$[A-Z][A-Z\d]*_[A-Z\d_]+|\$(?:[a-z]+_)*(?:password|token|secret|key)|[.~]?\/[\w./-]+\.(?:json|key|pem|txt|p12|jks|ya?ml)|\{\{.*|<[\w -]+>|\/(?:etc|var|run|mnt|opt|vault|secrets?|certs?|tls)\/[\w./-]+|https?:\/\/\S*|arn:aws\S+)$/.test(
    value,
  );

const plainWord =
  /^(?:(?:(?:[A-Z]{2,5}(?=[A-Z][a-z]{5}))?[A-Z]?[a-z]{1,15}(?:[A-Z][a-z]{1,14}){0,6}|[A-Z]{1,14})(?:\d|32|64|256|512)?|\d{0,5}[A-Za-z]{0,2}|k8s|x509)$/;

/** Whether a value consists of words and small numbers, like `orders.created` or `auth-v2:8080`. */
export const isPlain = (value: string): boolean =>
  value.split(/[\s_./:,;=()[\]-]/).every((word) => plainWord.test(word) || isOptionName(word));

/** Whether a value is a path of words, like `/auth/auth0callback/**`. */
const isRoute = (value: string): boolean =>
  value.startsWith('/') && value.split(/[/{}*]/).every((segment) => isPlain(segment) || isRouteSegment(segment));

/** Whether a value is a label key, like `node.k8s.aws/ec2nodeclass`, or the digest of an image. */
function isKubernetesName(value: string): boolean {
  const [, name] = /^[a-z\d.-]{1,253}\.[a-z]{2,10}\/([\w.-]{1,63})$/.exec(value) ?? [];
  if (name === undefined) return /^(?:[\w./:-]{1,255}@)?sha256:[\da-f]{64}$/.test(value);
  return name.split(/[_.-]/).every((word) => /^[a-z]{1,20}$/.test(word) || isRouteSegment(word));
}

/** Whether a value mixes letters with digits or symbols in a way that names, versions and quantities do not. */
export const isPasswordLike = (value: string): boolean =>
  /^(?=.*[A-Za-z])(?=.*[\d!#%^*])[\w!@#$%^&*+-]{8,}$/.test(value) &&
  !/^[a-z\d]+[_-][a-z\d_-]+$|^[A-Z\d_-]+$/.test(value) &&
  !isPlain(value);

/** Whether a value looks randomly generated: it has mixed case, and little of it forms words. */
export function isGenerated(text: string): boolean {
  if (!/[A-Z]/.test(text)) return false;
  const value = removePublicForms(text);
  const changes = value.match(/[a-z]\d*[A-Z]|[A-Z]\d+[a-z]|[A-Z]{2}[a-z]/g)?.length ?? 0;
  if (changes < Math.max(2, value.length / 16)) return false;
  const words = (value.match(/[A-Z]?[a-z]{3,}/g) ?? []).filter((word) => /[aeiouy]/i.test(word));
  return words.join('').length < value.length * (/\d/.test(value) ? 0.5 : 0.3);
}

/** Whether the last word of a name is one for a credential. `AUTH` names a credential, and `AUTH_POOL` names a pool. */
const endsWithSecretWord = (name: string): boolean =>
  classifyName(toSnakeCase(name.slice(-80)).split('_').at(-1) ?? '') !== 'other';

/** Whether a value is a credential, given its name and the class of that name. */
export function isSecretValue(name: string, nameClass: NameClass, value: string): boolean {
  if (nameClass === 'other' || isReference(value)) return false;
  if (nameClass === 'secret') return true;
  // A credential can have the form of an identifier of AWS, so its name takes precedence.
  const isAwsIdentifier = removePublicForms(value) === '' && !endsWithSecretWord(name);
  const isIdentifier = isKubernetesName(value) || isKeyId(name, value) || isAwsIdentifier;
  return value.length >= 6 && !isPlain(value) && !isRoute(value) && !isIdentifier;
}

/** Matches the names of values that look like keys but are not secret. */
export const identifierName =
  /sha|commit|rev|digest|checksum|hash|version|build|release|tag|id$|name$|tenant|host|bucket|image/i;

/** Whether the whole value of an environment variable or ConfigMap entry is a credential. It errs towards yes. */
export function isSecretVariable(name: string, value: string): boolean {
  if (isReference(value)) return false;
  const nameClass = classifyName(name);
  if (nameClass === 'secret') return true;
  // Files, sentences and URLs are searched as text instead.
  if (/\s|:\/\//.test(value.trim())) return false;
  if (nameClass === 'suspect') {
    const isLikely = /(?:^|[_.-])(?:pass|passw\w+|secret)(?:[_.-]|$)|(?<!routing)[_.-]key$/i.test(name);
    return (isLikely && !/^\d{1,4}$/.test(value)) || isSecretValue(name, nameClass, value);
  }
  if (identifierName.test(name)) return false;
  const isOpaque = /^(?:[a-z\d]{24,}|[\da-f-]{36})$/i.test(value) && /\d/.test(value) && !isOptionName(value);
  return isOpaque || (/^[^\s:;,."]{12,200}$/.test(value) && !/=[^=]|^-/.test(value) && isGenerated(value));
}

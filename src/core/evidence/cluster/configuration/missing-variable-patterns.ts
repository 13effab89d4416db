import { compileTrustedPattern } from '../../../../text/text.ts';

/**
 * A log pattern for a missing environment variable, with examples that are run as tests. The `name` group captures the
 * variable, if present. Patterns that do not mention the environment require an uppercase name.
 */
export interface VariablePattern {
  id: string;
  /** The captured name is a framework setting, which must be converted to a variable name. */
  isSetting?: true;
  regex: RegExp;
  examples: readonly string[];
  counterexamples: readonly string[];
}

/** An uppercase variable name. Repetition in these fragments is bounded because logs are untrusted input. */
const upperName = '(?<name>[A-Z][A-Z0-9]{0,60}(?:_[A-Z0-9]{1,60}){1,12}|[A-Z][A-Z0-9]{2,60})';
/** A variable name in any case. */
const anyName = '(?<name>[A-Za-z_][A-Za-z0-9_.]{1,127})';
/** Optional request metadata that looks like environment variables (RFC 3875, section 4.1). */
const cgiVariable =
  '(?:HTTP_(?!PROXY|PORT|ADDR)|(?:AUTH_TYPE|CONTENT_(?:LENGTH|TYPE)|PATH_(?:INFO|TRANSLATED)|QUERY_STRING|REMOTE_(?:ADDR|HOST|USER)|REQUEST_(?:METHOD|URI))\\b)';
/** An uppercase key in a failed lookup, excluding CGI variables. */
const key = `(?!${cgiVariable})${upperName}`;
/** A hierarchical setting name, such as `tax.endpoint` or `Mail:ApiKey`. */
const setting = '(?<name>[A-Za-z][\\w-]{1,60}(?:[.:][A-Za-z][\\w-]{1,60}){1,6})';
/** An optional quotation mark. */
const quote = '["\'`]?';
/** Synonyms of "is not set". */
const missing =
  '(?:is |was |are |be )?(?:not set|unset|missing|not defined|undefined|not found|not provided|not present|not specified|not configured|empty|null)';
/** Spellings of "environment variable". */
const env = '(?:environment|env\\.?|environmental) ?(?:variable|var)s?';
/** Joins fragments into a global, multiline regular expression. */
const buildRegex = (...parts: string[]) => compileTrustedPattern(parts.join(''), 'gm');

/** Patterns for frameworks that read settings from the environment but report them by setting name. */
const settingPatterns: readonly VariablePattern[] = [
  {
    id: 'spring placeholder',
    isSetting: true,
    regex: buildRegex('Could not resolve placeholder [\'"]', anyName, '[\'"]'),
    examples: [
      'java.lang.IllegalArgumentException: Could not resolve placeholder \'DATABASE_URL\' in value "${DATABASE_URL}"',
    ],
    counterexamples: ['Could not resolve host'],
  },
  {
    id: 'setting a.b is missing',
    isSetting: true,
    regex: buildRegex(
      '(?:[Pp]roperty|[Cc]onfig(?:uration)?|[Ss]etting|[Oo]ption)(?: key| value)?:? ',
      quote,
      setting,
      quote,
      ' {1,3}',
      missing,
    ),
    examples: [
      "IllegalStateException: Required property 'tax.endpoint' is not set",
      "System.InvalidOperationException: Configuration value 'Mail:ApiKey' is missing.",
    ],
    counterexamples: ["property 'email' is missing", 'key session.abc not found', "must have required property 'name'"],
  },
  {
    id: 'rails secrets',
    isSetting: true,
    regex: buildRegex('Missing `', anyName, "` for '[^']{1,40}' environment"),
    examples: [
      "ArgumentError: Missing `secret_key_base` for 'production' environment, set this string with `bin/rails credentials:edit`",
    ],
    counterexamples: ["Missing `name` for 'user'"],
  },
  {
    id: 'pydantic settings',
    isSetting: true,
    regex: buildRegex('^', anyName, '\\r?\\n {0,4}(?:Field required|field required)'),
    examples: [
      '1 validation error for Settings\ndatabase_url\n  Field required [type=missing, input_value={}, input_type=dict]',
      'pydantic.error_wrappers.ValidationError: 1 validation error for Settings\nAPI_KEY\n  field required (type=value_error.missing)',
    ],
    counterexamples: ['Field required', 'database_url\n  Input should be a valid URL'],
  },
];

/** Patterns that capture the name of the missing variable. */
export const namedVariablePatterns: readonly VariablePattern[] = [
  ...settingPatterns,
  {
    id: 'environment variable X is missing',
    regex: buildRegex(
      '\\b(?:[Ee]nvironment|[Ee]nv|ENV) ?(?:[Vv]ariable|[Vv]ar|VAR) {1,3}',
      quote,
      anyName,
      quote,
      ',? {1,3}(?:is |was |has |must |which )?(?:required|not set|unset|missing|not defined|undefined|not found|not been set|not provided|not configured|not present|not specified|be set|empty)',
    ),
    examples: [
      'environment variable DATABASE_URL not found',
      "Environment variable 'Queue__Endpoint' is not configured.",
      'Error: Environment variable "API_HOST" is not set',
      'panic: env var REDIS_ADDR missing',
      'environment variable DATABASE_URL is missing.',
      'env: environment variable "db_host" not set',
      'Environment variable not found: environment variable DB_HOST must be set',
    ],
    counterexamples: ['environment variable is not set', 'environment variable LOG_LEVEL set to debug'],
  },
  {
    id: 'required environment variable X',
    regex: buildRegex(
      '(?:[Rr]equired|REQUIRED|[Mm]issing|MISSING|[Uu]ndefined|[Uu]nset|[Nn]o such|[Nn]o value for|[Ss]pecify|[Dd]efine|[Pp]rovide|[Ff]etch|[Rr]ead|[Gg]et)(?: the| an?| required| mandatory| following)* ',
      env,
      '(?:\\(s\\))?:? {0,3}',
      quote,
      '(?!is\\b|not\\b|was\\b|are\\b|for\\b|from\\b|in\\b|to\\b|and\\b|or\\b|could\\b|must\\b|has\\b|while\\b|before\\b)',
      anyName,
    ),
    examples: [
      'required environment variable DATABASE_URL',
      'Missing required environment variable: STRIPE_KEY',
      'fatal: missing env var PORT_HTTP',
      'Missing required env var "QUEUE_NAME"',
      'could not fetch environment variable "SECRET_KEY_BASE" because it is not set',
      'Missing required environment variables: SESSION_KEY, OTHER',
      'env: required environment variable "HOME_DIR" is not set',
    ],
    counterexamples: ['config: required environment variable is not set', 'required environment variables are present'],
  },
  {
    id: 'X environment variable is missing',
    regex: buildRegex(
      upperName,
      quote,
      ' {1,3}',
      env,
      ' {1,3}(?:is |was |has |must )?(?:required|not set|unset|missing|not defined|undefined|not found|not been set|be set|be defined|be provided|empty)',
    ),
    examples: [
      'DATABASE_URL environment variable is not set',
      'fatal: the "API_TOKEN" env var is required',
      'JWT_SECRET environment variable must be set',
    ],
    counterexamples: ['DATABASE_URL environment variable is used', 'environment variable is not set'],
  },
  {
    id: 'set the X environment variable',
    regex: buildRegex(
      '(?:[Ss]et|[Ss]pecify|[Dd]efine|[Pp]rovide|[Ee]xport) (?:the |an? )?',
      quote,
      upperName,
      quote,
      ' ',
      env,
    ),
    examples: [
      'django.core.exceptions.ImproperlyConfigured: Set the SECRET_KEY environment variable',
      'please define the MONGODB_URI environment variable inside .env',
    ],
    counterexamples: ['environment variables set', 'set the environment variable'],
  },
  {
    id: 'X is not set',
    regex: buildRegex(
      '(?:^|[\\s"\'`$(\\[:{])',
      upperName,
      '\\}?',
      quote,
      ' {1,3}(?:is |was |has |are )?(?:not set|unset|not been set|not defined|not provided|not configured|missing(?! (?:the|an?|its|from)\\b)|undefined|required(?: but| and|$|[.,;!"\']))',
    ),
    examples: [
      'DATABASE_URL is not set',
      'ERROR: "REDIS_HOST" is not defined',
      'fatal: DB_HOST missing',
      'Error: SESSION_SECRET is required',
      '$KAFKA_BROKERS is unset',
      'level=fatal msg="AMQP_URL not set"',
    ],
    counterexamples: [
      "section 'OUTPUT' is missing the 'name' property",
      'file is not set',
      'the value is required',
      'TLS is required by the server',
      'ID is missing from the request',
    ],
  },
  {
    id: 'X must be set',
    regex: buildRegex(
      '(?:^|[\\s"\'`$(\\[:])',
      upperName,
      quote,
      ' (?:must|needs to|has to|should) be (?:set|defined|provided|specified|present|configured|non-empty|given)',
    ),
    examples: [
      'DATABASE_URL must be set: NotPresent',
      "thread 'main' panicked at src/main.rs:12:5: API_KEY must be set",
    ],
    counterexamples: ['the port must be set', 'flags must be set'],
  },
  {
    id: 'must set X',
    regex: buildRegex(
      '(?:must|need to|have to|please|should)(?: also)? (?:set|specify|define|provide|export) (?:the |a value for |env )?',
      quote,
      '\\$?',
      upperName,
    ),
    examples: [
      'you must set DATABASE_URL',
      'You must specify POSTGRES_PASSWORD to a non-empty value for the superuser',
      'please set $AWS_REGION before starting',
    ],
    counterexamples: ['you must set a password', 'Please set up the database'],
  },
  {
    id: 'os.environ KeyError',
    regex: buildRegex('KeyError(?:: |\\()["\']', key, '["\']'),
    examples: [
      "Task mail.send[77] raised unexpected: KeyError('MAIL_REGION')",
      "KeyError: 'DATABASE_URL'",
      '  raise KeyError(key) from None\nKeyError: "REDIS_HOST"',
    ],
    counterexamples: [
      "KeyError: 'user_id'",
      'KeyError: 3',
      "KeyError: 'HTTP_X_FORWARDED_FOR'",
      "KeyError: 'PATH_INFO'",
    ],
  },
  {
    id: 'process.env.X is undefined',
    regex: buildRegex(
      'process\\.env\\.',
      anyName,
      ' {0,2}(?:is|was|must|=|to be)? {0,2}(?:not set|not defined|undefined|missing|required|empty|null|be set|be defined|unset)',
    ),
    examples: [
      'Error: process.env.DATABASE_URL is undefined',
      'AssertionError: process.env.MONGO_URI is required',
      'process.env.API_BASE must be set',
    ],
    counterexamples: ['reading process.env.PORT', 'process.env.NODE_ENV is production'],
  },
  {
    id: 'node startup validation',
    regex: buildRegex(
      '^ {0,8}',
      quote,
      upperName,
      quote,
      ': {1,3}(?:undefined|Required|Invalid input: expected string, received undefined|"?is required)',
    ),
    examples: [
      '    DATABASE_URL: undefined',
      'REDIS_URL: Required',
      'API_URL: Invalid input: expected string, received undefined',
    ],
    counterexamples: ['TypeError: undefined is not a function', 'ERROR: Invalid input'],
  },
  {
    id: 'joi',
    regex: buildRegex('["\']', upperName, '["\'] (?:is required|is not allowed to be empty)'),
    examples: ['Error: Config validation error: "JWT_SECRET" is required'],
    counterexamples: ['"name" is required'],
  },
  {
    id: 'shell parameter',
    regex: buildRegex(
      '(?:^|[ :])\\$?\\{?',
      '(?<name>[A-Za-z_][A-Za-z0-9_]{1,127})',
      ': (?:parameter (?:null or )?not set|unbound variable|parameter null or not set|(?:is )?not set(?: or empty)?$)',
    ),
    examples: [
      'sh: 1: DATABASE_URL: parameter not set',
      '/entrypoint.sh: line 3: DB_HOST: parameter null or not set',
      '/start.sh: line 9: BACKEND_URL: unbound variable',
    ],
    counterexamples: ['sh: 1: foo: not found', 'parameter not set'],
  },
  {
    id: 'go envconfig',
    regex: buildRegex('required key ', anyName, ' missing value'),
    examples: ['required key DATABASE_URL missing value'],
    counterexamples: ['required key missing'],
  },
  {
    id: 'viper and similar libraries',
    regex: buildRegex(
      '(?:required|missing|mandatory|no value for|undefined)(?: required| mandatory)? (?:config(?:uration)?|setting|option|property|parameter)(?: key| value| variable| option| setting)?:? ',
      quote,
      upperName,
    ),
    examples: [
      'missing required config key "DATABASE_URL"',
      'missing configuration: SMTP_HOST',
      'required setting REDIS_URL not found in environment',
    ],
    counterexamples: ['missing required configuration file', 'missing config file'],
  },
  {
    id: 'environment variable not found: X',
    regex: buildRegex(env, ' ', missing, ': {0,2}', quote, anyName),
    examples: ['error=environment variable not found: SIGNING_KEY_ID path=/sign'],
    counterexamples: ['environment variable not found: is it exported?'],
  },
  {
    id: 'ruby fetch',
    regex: buildRegex('key not found: ["\']', upperName, '["\']'),
    examples: ['config/application.rb:9:in `fetch\': key not found: "SECRET_KEY_BASE" (KeyError)'],
    counterexamples: ['key not found: "user"'],
  },
  {
    id: 'ruby env',
    regex: buildRegex('[Mm]issing [^\\n]{1,200}\\bENV\\[["\']', upperName, '["\']\\]'),
    examples: [
      "Missing encryption key to decrypt file with. Ask your team for your master key and write it to /app/config/master.key or put it in the ENV['RAILS_MASTER_KEY'].",
    ],
    counterexamples: ["reading ENV['RAILS_MASTER_KEY']"],
  },
  {
    id: 'php getenv',
    regex: buildRegex('Undefined (?:array key|index):? ["\']?', key, '["\']?'),
    examples: ['PHP Warning:  Undefined array key "DB_HOST" in /app/index.php on line 3', 'Undefined index: DB_HOST'],
    counterexamples: [
      'Undefined array key "user"',
      'PHP Warning:  Undefined array key "HTTP_REFERER" in /app/index.php on line 3',
    ],
  },
  {
    id: 'missing X, listed',
    regex: buildRegex(
      '[Mm]issing(?: required)?(?: variables?| vars?| value| values| key| keys)?(?: for| of)?:? ',
      quote,
      '\\$?',
      upperName,
      '(?![\\w-]* (?:file|header|token in|argument))',
    ),
    examples: [
      'missing DATABASE_URL',
      'config error: Missing value for STRIPE_KEY',
      'missing variables: DB_HOST, DB_PORT',
    ],
    counterexamples: ['missing file', 'missing HTTP header', 'Missing Authorization'],
  },
  {
    id: 'list under a heading',
    regex: buildRegex(env, '[^\\n]{0,80}:\\s{0,3}\\n\\s{0,8}(?:[-*•] {0,3})?', quote, upperName),
    examples: [
      'You need to specify one of the following as an environment variable:\n    - MYSQL_ROOT_PASSWORD\n    - MYSQL_ALLOW_EMPTY_PASSWORD',
      'The following environment variables are missing:\n  DATABASE_URL',
    ],
    counterexamples: ['environment variables:\n  none'],
  },
];

/** Patterns that do not name the variable. The revision history may identify it. */
export const unnamedVariablePatterns: readonly VariablePattern[] = [
  {
    id: 'an environment variable is missing',
    regex: buildRegex(
      '(?:[Rr]equired|[Mm]andatory|[Nn]ecessary|[Ee]xpected|[Aa]n?|[Tt]he|^|: )(?: required)? ?',
      env,
      '(?:\\(s\\))? ',
      missing,
    ),
    examples: [
      'config: required environment variable is not set',
      'Error: environment variable not found',
      'a required env var is missing',
      'required environment variables are not set',
    ],
    counterexamples: ['environment variable LOG_LEVEL is set', 'required environment variables are present'],
  },
  {
    id: 'missing environment variable',
    regex: buildRegex(
      '(?:[Mm]issing|[Uu]nset|[Uu]ndefined|[Ii]ncomplete|[Nn]o)(?: some| a| an| one of the| required| mandatory)* ',
      env,
      '(?:\\(s\\))?(?:$|[.!,;)])',
    ),
    examples: [
      'fatal: missing required environment variables',
      'Missing environment variable!',
      'startup aborted: missing env vars.',
    ],
    counterexamples: ['no environment changes', 'missing environment variable handling is on'],
  },
  {
    id: 'rust VarError',
    regex: buildRegex('(?:called `Result::unwrap\\(\\)` on an `Err` value: |VarError::)NotPresent'),
    examples: ["thread 'main' panicked at src/main.rs:4:37: called `Result::unwrap()` on an `Err` value: NotPresent"],
    counterexamples: ['NotPresent'],
  },
];

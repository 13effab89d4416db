import { compileTrustedPattern } from '../../../../text/text.ts';
import { defineLocalSignatures, type ErrorSignature } from '../signal.ts';

/** Anchored to the start of a word so that matching does not restart at every slash. */
const pathPattern = '(?<![^\\s"\'`:=([])(?<path>/(?!/)[^\\s"\'`:,;()]{1,300})';
const joinPattern = (...parts: string[]) => compileTrustedPattern(parts.join(''), 'i');

/** Errors local to the container: memory, files, modules and configuration. */
export const applicationSignatures: readonly ErrorSignature[] = [
  // Data directory locks. Sources: PostgreSQL, MySQL, MongoDB, Kafka, Prometheus, RocksDB, Badger.
  ...defineLocalSignatures(
    'data-locked',
    /lock file "(?<path>[^"]{1,200})" already exists|\bunable to lock (?:the lock file: )?(?<path2>[./][^\s(]{1,200})|\block DB directory\b|\bwhile lock file: (?<path3>\/[^\s:]{1,200})|acquire (?:directory )?lock on (?:file )?["']?(?<path4>[^\s"']{1,200})/i,
    /\banother (?:\w{1,20} ){0,3}(?:instance|process|server)\b.{0,60}\busing this (?:\w{1,20} )?(?:data|directory|folder)|database may be already in use/i,
  ),
  // Corruption after an unclean shutdown, a full disk or reuse of another instance's volume.
  ...defineLocalSignatures(
    'data-damaged',
    /invalid primary checkpoint record|could not locate a valid checkpoint record|requested WAL segment \S{1,60} has already been removed|database disk image is malformed|Database page corruption|Bad file format reading the append only file|Wrong signature trying to load DB/i,
    /\b(?:bolt ?db|database|WAL|meta\.json|index|segment|commit ?log|journal|table ?space|sstable|shard)\b.{0,60}\b(?:is|are|was|seems|found|file)? ?(?:corrupt(?:ed|ion)?|damaged)\b|\bfailed to open bolt db: invalid database|\bcorrupt(?:ed)? (?:index|page|data(?:base| file)?|WAL|segment|commit ?log|journal)\b/i,
  ),
  ...defineLocalSignatures(
    'file-system-read-only',
    joinPattern('read-only file ?system:? {0,2}["\'`]?', pathPattern),
    joinPattern(pathPattern, '["\'`]?(?:: | failed \\(30: )read-only file ?system'),
    // Python reports this when no candidate directory is writable.
    /no usable temporary directory found/i,
    joinPattern('read-only file ?system|\\bEROFS\\b|\\(os error 30\\)|errno 30\\b'),
  ),
  ...defineLocalSignatures(
    'too-many-files',
    /too many open files|\b(?:EMFILE|ENFILE)\b|file watchers reached|inotify.{0,60}(?:limit|no space)/i,
    /unable to create (?:new )?native thread|can't start new thread|(?:fork|clone|pthread_create|uv_thread_create)\b.{0,60}(?:resource temporarily unavailable|EAGAIN|failed)|failed to create new OS thread|(?:threads?|process(?:es)?|spawn\w{0,4})\b[^;]{0,50}(?:resource temporarily unavailable|WouldBlock)/i,
  ),
  // Kernel and process limits that databases check at startup.
  ...defineLocalSignatures(
    'too-many-files',
    /failed to set rlimit for open files|\bvm\.max_map_count\b.{0,60}(?:too low|at least|increase)|max (?:file descriptors|number of threads) \[\d{1,12}\].{0,80}too low|(?:ulimit|open files|file descriptors?|RLIMIT_NOFILE|nofile)\b.{0,60}\b(?:too (?:low|small)|insufficient|not enough)/i,
  ),
  ...defineLocalSignatures(
    'disk-full',
    /\b(?:out of|insufficient) shared memory\b|no space left on (?:device|disk)|\bENOSPC\b|disk quota exceeded|\bEDQUOT\b|disk (?:is )?full\b|not enough (?:free )?(?:disk )?space|insufficient disk space|(?:no|out of) (?:free )?(?:inodes|disk space)/i,
  ),
  ...defineLocalSignatures(
    'out-of-memory',
    /OutOfMemory(?:Error|Exception)(?:: (?<name>[A-Za-z][\w ]{3,60}))?|heap out of memory|heap limit Allocation failed|GC overhead limit exceeded/i,
    /could not reserve enough space for .{0,40}object heap|insufficient memory for the Java Runtime/i,
    /runtime: out of memory|cannot allocate (?:\d{1,20} bytes of )?memory|\bENOMEM\b|std::bad_alloc|memory allocation of \d{1,20} bytes failed|failed to allocate memory|^\W{0,3}MemoryError\b|NoMemoryError|Allowed memory size of \d{1,20} bytes exhausted|\bout of memory\b/i,
  ),
  ...defineLocalSignatures(
    'command-missing',
    // A shell starts the line with its own name or that of the script. Others end errors with "not found" too.
    /(?:^|\s)(?:\S{0,200}sh|\S{0,200}\/\S{1,200}): (?:(?:line )?\d{1,6}: |exec: |eval: ){0,3}(?<name>(?!\d+:)[\w./-]{1,200}): not found$|(?:^|[:\s])(?<name2>[\w./-]{1,200}): command not found$/,
    /exec: "(?<name>[^"]{1,200})": (?:executable file not found|stat|no such file)|executable file not found|command not found:? ?(?<name3>[\w./-]{0,100})/i,
    /exec user process caused|exec (?<name>\/[^\s:]{1,200}): (?:no such file|exec format error)|argument list too long|can't open '?(?<name2>\/[^\s':]{1,200})'?: no such file/i,
  ),
  ...defineLocalSignatures(
    'command-missing',
    /\bMissing script:? ["']?(?<name>[\w.:-]{1,80})|Command "(?<name2>[^"]{1,80})" not found/i,
  ),
  ...defineLocalSignatures(
    'library-missing',
    /Cannot find (?:module|package) ["'](?<name>[^"']{1,200})|No module named ["']?(?<name2>[\w.-]{1,200})|cannot load such file -- (?<name3>[\w./-]{1,200})|Could not find (?:gem ')?(?<name4>[\w.-]{1,100}).{0,60} in (?:locally installed gems|any of the sources)/i,
    /(?:ClassNotFoundException|NoClassDefFoundError):? (?<name>[\w./$]{1,200})|Could not find or load main class (?<name2>[\w.$]{1,200})|Uncaught Error: (?:Class ["']|Call to undefined function )(?<name3>[^"'(]{1,200})(?:["'] not found|\()|UnsupportedClassVersionError/,
    /error (?:while )?loading shared librar(?:ies|y):? (?<name>[\w.+-]{1,200})|Could not load file or assembly '(?<name2>[^',]{1,200})|version `(?<name3>\w{2,20}_[\d.]{1,20})' not found|undefined symbol: (?<name4>\w{1,200})|Unable to load (?:dynamic |shared )?library '(?<name5>[^']{1,200})|ImportError: (?:cannot import name '(?<name6>[^']{1,200}))?/i,
    // The image has no time zone database, or the zone does not exist.
    /\bunknown time zone (?<name>[A-Z][\w/+-]{2,60})/,
    /could not (?:load|import) (?:the )?(?:module )?"(?<name>[\w.@/-]{1,100})"|\bmodule (?<name2>[\w.]{1,100}) was not found/i,
    /framework '(?<name>[^']{1,100})', version '[^']{1,40}'.{0,40} was not found|You must install (?:or update )?\.NET/i,
  ),
  ...defineLocalSignatures(
    'flag-unknown',
    /(?:unknown|unrecognized|unrecognised|invalid|illegal|unsupported|bad|no such|undefined|unexpected) (?:(?:command[- ]line|long|short|shorthand) )?(?:flag|option|argument|switch|parameter|command)s?(?: found| --)?[:=]? {0,2}["'`[]?(?![\w.-]{1,80}" for "-)(?<name>-{0,2}[A-Za-z][\w.-]{0,80})/i,
    /flag provided but not defined: (?<name>-{1,2}[\w.-]{1,80})|unrecognized arguments: (?<name2>\S{1,80})|Unrecognized VM option '(?<name3>[^']{1,80})|unknown variable '(?<name4>[^'=]{1,80})|unknown shorthand flag: '(?<name5>\w)'/i,
  ),
  ...defineLocalSignatures(
    'permission-denied',
    joinPattern(
      pathPattern,
      '["\'`]?(?:: |.{0,20}\\()(?:\\(?\\d{1,3}: )?(?:permission denied|EACCES|operation not permitted)',
    ),
    joinPattern(
      '(?:permission denied|EACCES|operation not permitted|AccessDeniedException|access to the path|cannot (?:create|open|write|access)(?!.{0,300}no such file)|not writable)\\b.{0,60}?["\'` :(]',
      pathPattern,
      '(?=.{0,60})',
    ),
    // SQLite databases are local files.
    /attempt to write a readonly database|unable to open database file/i,
    // iptables without the required capability.
    /unable to initialize table '|\(you must be root\)/i,
    /has (?:wrong ownership|invalid permissions|group or world access)|must be owned by|permission denied(?! \((?:publickey|password)| for\b| to\b)|\bEACCES\b|operation not permitted|(?:is|are) not writable|not writable by|does not have (?:the )?access rights/i,
  ),
  ...defineLocalSignatures(
    'configuration-invalid',
    // Caddy and CoreDNS print the file name without a path.
    /\b(?<path>[A-Z]\w{2,20}file):\d{1,6} - Error during parsing/,
    // A mismatched certificate and key, or a wrong keystore password.
    /private key does not match (?:the )?public key|key values mismatch|keystore password was incorrect|keystore was tampered with/i,
    /\bAddress family not supported by protocol/i,
    /\bunknown (?:entry|key|field|setting|property) ["'`](?<name>[^"'`]{1,80})|failed to load (?:the )?config(?:uration)?(?: file)?\b(?!.{0,300}(?:no such|not found|exist|missing|cannot find))/i,
  ),
  ...defineLocalSignatures(
    'file-missing',
    joinPattern(
      pathPattern,
      '["\'`]?:? .{0,20}(?:no such file or directory|does not exist|not found|cannot be found|is missing)\\b',
    ),
    joinPattern(
      '(?:no such file or directory|\\bENOENT\\b|FileNotFound\\w{0,12}|could not find file|cannot stat|cannot (?:access|find|open|read)|unable to (?:open|read|find|load|access jarfile)|failed to (?:open|read|load|find)|not found|file does not exist)\\b.{0,60}?["\'` :(]',
      pathPattern,
      '(?=.{0,80}(?:no such|not found|exist|missing|cannot find|$))',
    ),
    /\b(?:open|stat|lstat|read) (?<path>[\w./-]{1,200}): no such file/i,
    /no such file or directory|\bENOENT\b|FileNotFound(?:Error|Exception)|NoSuchFileException|\(os error 2\)|cannot find the (?:file|path)|Unable to access jarfile (?<path>\S{1,200})|(?:config(?:uration)?|settings|properties) file .{0,100}(?:not found|does not exist|missing)/i,
  ),
  ...defineLocalSignatures(
    'configuration-invalid',
    /\bin (?<path>\/(?![^\s:]{1,200}\.(?:php|phtml|py|rb|js|ts|go|java):)[^\s:]{1,200}):(?:\d{1,6})$|parsing \[(?<path2>\/[^\]:]{1,200}):\d{1,6}\]|fatal errors? found in configuration|FATAL CONFIG FILE ERROR|bad directive/i,
    /\byaml\.\w{1,20}\.\w{1,20}Error|directory .{1,200} exists but is not empty|yaml: (?:line \d|unmarshal|mapping|did not)|(?:YAML|Toml|TOML|JSON|Json|Ini)\w{0,12}(?:Exception|DecodeError|ParserError|SyntaxError)|toml: |(?:error|failed|unable|could not|cannot|invalid)\b.{0,40}\b(?:pars|load|read|decod|unmarshal|validat|process)\w{0,6} .{0,60}(?:config|settings|ya?ml|toml|\.json|\.properties|\.conf)/i,
    /(?:invalid|bad|broken|malformed|illegal|incorrect|unsupported) (?:value for |value |entry in |setting |server |application |startup )?(?:the )?(?:config(?:uration)?|setting|settings|property|option value)\b:? ?["'`]?(?<name>[\w.-]{0,80})/i,
    /config(?:uration)? (?:file )?(?:validation )?(?:is |was )?(?:error|invalid|failed|malformed|not valid|rejected)|Failed to bind properties under '(?<name>[^']{1,100})|ConfigurationError|ImproperlyConfigured|unrecognized configuration parameter "(?<name2>[^"]{1,100})/i,
    /\b(?:failed|unable) to configure (?:a |the )?(?<name>[\w.-]{1,80})|'(?<name2>[\w.-]{1,80})' attribute is not specified|(?:missing|unknown) unit .{0,10}in duration|\bparse "[^"]{0,200}": /i,
    /strconv\.\w{3,12}: parsing "[^"]{0,100}": |NumberFormatException: |invalid literal for int\(\)|invalid (?:port|duration|url|log level|boolean|integer)(?: value| number)?\b:? ?["'`]?(?<name>[\w.:/-]{0,80})/i,
  ),
];

/** Unspecific configuration errors. Tried late because they also match an unreachable configuration server. */
export const genericConfigurationSignatures: readonly ErrorSignature[] = defineLocalSignatures(
  'configuration-invalid',
  /\b(?:errors?|invalid|fail(?:ed|ure)|fatal|unknown|unexpected|illegal|wrong)\b.{0,60}\b(?:config(?:uration)?|settings|environment variables)\b/i,
  /\b(?:config(?:uration)?|settings)\b.{0,80}\b(?:errors?|invalid|failed|illegal|wrong|abort(?:ed|ing))\b/i,
);

/** Process crashes, reported in addition to the error that caused them. */
export const crashSignatures: readonly ErrorSignature[] = defineLocalSignatures(
  'crashed',
  /^panic: (?<name>.{1,100})|\bpanic serving \S{1,60}: (?<name5>.{1,100})|\b(?:recovered from (?:a )?panic|panic recovered)\b|\[signal (?<name2>SIG[A-Z]{3,6})|thread '[^']{0,80}' (?:\(\d{1,12}\) )?panicked at (?:'(?<name3>[^']{1,100})|(?<name4>[^\s:]{1,100}))/,
  /Exception in thread "[^"]{0,80}" (?<name>[\w.$]{3,150})|Unhandled exception\.? ?(?<name2>[\w.$]{0,150})|Uncaught (?:exception |PHP Exception )?(?<name3>[\w\\.$]{0,140}(?:Error|Exception))|unhandled (?:promise )?rejection|UnhandledPromiseRejection/i,
  /Error occurred during initialization of VM|Could not create the Java Virtual Machine|Fatal error loading the DB|Bad file format reading/,
  /segmentation fault|\bSIGSEGV\b|core dumped|fatal error has been detected by the Java Runtime|terminate called after throwing an instance of '(?<name>[^']{1,100})|double free or corruption|stack smashing detected|^fatal error: (?<name2>.{1,80})|illegal instruction|Application run failed|APPLICATION FAILED TO START/i,
);

/** Unhandled errors in request handlers, reported in addition to the error that caused them. */
export const failedRequestSignatures: readonly ErrorSignature[] = defineLocalSignatures(
  'requests-failed',
  /\bpanic serving \S{1,60}:|\bException on \/\S{0,200} \[[A-Z]{3,7}\]|^Internal Server Error: \/|Servlet\.service\(\) for servlet \S{1,100}.{0,60} threw exception/,
  /Exception in ASGI application|Error handling request\b|unhandled (?:exception|error) .{0,40}(?:by the application|(?:executing|processing|handling|serving) (?:the |a )?request)|^request errored\b|Completed 500\b|\bSent 500 in\b|response failed classification=Status code: 5\d\d/i,
);

import { crashLoopStatus } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { workloadFixtures } from './fixtures.ts';

/** The last log lines of crashed applications, including the advice printed around the actual error. */
const crashLogs: Record<string, [cause: string, ...lines: string[]]> = {
  'Spring port conflict': [
    'pod.port-in-use',
    'APPLICATION FAILED TO START',
    'Web server failed to start. Port 8080 was already in use.',
    "Identify and stop the process that's listening on port 8080 or configure this application to listen on another port.",
  ],
  'gunicorn port conflict': [
    'pod.port-in-use',
    "[2026-03-03 09:59:20 +0000] [1] [ERROR] Connection in use: ('0.0.0.0', 8080)",
    "[2026-03-03 09:59:25 +0000] [1] [ERROR] Can't connect to ('0.0.0.0', 8080)",
  ],
  'Apache cannot bind a privileged port': [
    'pod.permission-denied',
    '(13)Permission denied: AH00072: make_sock: could not bind to address [::]:80',
    'no listening sockets available, shutting down',
  ],
  'Elasticsearch data directory is not writable': [
    'pod.permission-denied',
    '{"log.level":"ERROR","message":"fatal exception while booting Elasticsearch","error.message":"failed to obtain node locks, tried [/usr/share/elasticsearch/data]; maybe these locations are not writable or multiple nodes were started on the same data path?"}',
  ],
  'MySQL operating system error 13': [
    'pod.permission-denied',
    '2026-03-03T09:59:20.114013Z 1 [ERROR] [MY-012592] [InnoDB] Operating system error number 13 in a file operation.',
    '2026-03-03T09:59:20.114013Z 1 [ERROR] [MY-012595] [InnoDB] The error means mysqld does not have the access rights to the directory.',
  ],
  'Node.js native module for a different platform': [
    'pod.library-missing',
    'Error: Could not load the "sharp" module using the linuxmusl-x64 runtime',
    'Possible solutions:',
  ],
  'ASGI server cannot import the application': [
    'pod.library-missing',
    'ERROR:    Error loading ASGI app. Could not import module "main".',
  ],
  'Celery cannot import the application': [
    'pod.library-missing',
    "Error: Invalid value for '-A' / '--app': ",
    'Unable to load celery application.',
    'The module shop was not found.',
  ],
  'a missing configuration property is not a missing variable': [
    'pod.configuration-invalid',
    "[error] [config] section 'OUTPUT' is missing the 'name' property",
    '[error] configuration file contains errors, aborting.',
  ],
  'Elasticsearch needs a higher vm.max_map_count': [
    'pod.handles-exhausted',
    'ERROR: [1] bootstrap checks failed. You must address the points described in the following [1] lines before starting Elasticsearch.',
    'bootstrap check failure [1] of [1]: max virtual memory areas vm.max_map_count [65530] is too low, increase to at least [262144]',
  ],
  'PostgreSQL data from a different major version': [
    'workload.migration-failed',
    '2026-03-03 09:59:00.000 UTC [1] FATAL:  database files are incompatible with server',
    '2026-03-03 09:59:00.000 UTC [1] DETAIL:  The data directory was initialized by PostgreSQL version 13, which is not compatible with this version 15.4.',
  ],
  'MySQL data from a newer version': [
    'workload.migration-failed',
    '2026-03-03T09:59:00.000000Z 1 [ERROR] [MY-013171] [InnoDB] Cannot boot server version 80032 on data directory built by version 80035. Downgrade is not supported',
    '2026-03-03T09:59:00.000000Z 0 [ERROR] [MY-010119] [Server] Aborting',
  ],
  'JVM cannot reserve its heap': [
    'pod.heap-exhausted',
    'Error occurred during initialization of VM',
    'Could not reserve enough space for 4194304KB object heap',
  ],
  'missing npm script': ['pod.command-not-found', 'npm ERR! Missing script: "start:prod"'],
  'product-specific exception': [
    'pod.application-crash',
    '2026-03-03 09:59:00,000 ERROR Fatal error during KafkaServer startup. Prepare to shutdown (kafka.server.KafkaServer)',
    "kafka.common.InconsistentClusterIdException: The Cluster ID abc doesn't match stored clusterId Some(def) in meta.properties.",
  ],
  'SQLite file is not writable': [
    'pod.permission-denied',
    'sqlite3.OperationalError: attempt to write a readonly database',
  ],
  'invalid CoreDNS Corefile': [
    'pod.configuration-invalid',
    "Corefile:9 - Error during parsing: Unknown directive 'forwrd'",
  ],
  'full disk, in French': [
    'pod.disk-full',
    "PANIC:  n'a pas pu écrire dans le fichier « pg_wal/xlogtemp.29 » : Aucun espace disponible sur le périphérique",
  ],
  'unrecognized error, in German': ['pod.application-crash', 'FEHLER:  Prüfsumme der Seite 17 stimmt nicht'],
  'missing file, in German': ['pod.file-missing', 'cat: /etc/shop/app.conf: Datei oder Verzeichnis nicht gefunden'],
  'the API server rejects a controller token': [
    'workload.authentication-failed',
    'E0303 09:59:00.000000       1 reflector.go:147] k8s.io/client-go: Failed to watch *v1.Pod: failed to list *v1.Pod: Unauthorized',
  ],
};

describeScenarios(
  'last log lines of crashed containers',
  Object.fromEntries(
    Object.entries(crashLogs).map(([name, [cause, ...lines]]) => [
      name,
      {
        expected: [`Deployment/web ${cause}`],
        fixtures: workloadFixtures('shop/web', {
          unhealthy: { 0: crashLoopStatus('app', 1, 'Error') },
          logs: lines.join('\n'),
        }),
      },
    ]),
  ),
);

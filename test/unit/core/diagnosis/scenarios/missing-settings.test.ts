import { expect, test } from 'vitest';
import { app, appLog } from '../../../../support/builders/network.ts';
import {
  appWithService,
  diagnoseToSummaries,
  repeatedLog,
  type ScenarioRow,
} from '../../../../support/builders/signals.ts';

/** The setting is read per request, so the pod is ready but every request fails. */
const mailer = appWithService('mailer');
const variableMissing = ['Deployment/mailer pod.variable-missing'];
const rows: ScenarioRow[] = [
  [
    'Flask',
    mailer,
    [
      appLog(
        'mailer',
        repeatedLog(
          "ERROR in app: Exception on /emails/4711 [POST]\nTraceback (most recent call last):\n  File \"/srv/send.py\", line 4, in send\n    key = os.environ['MAIL_REGION']\nKeyError: 'MAIL_REGION'",
        ),
      ),
    ],
    variableMissing,
  ],
  [
    'Node.js JSON log',
    mailer,
    [
      appLog(
        'mailer',
        '{"level":50,"time":"2026-03-03T09:58:01.000Z","err":{"message":"Missing required environment variable SENDER_KEY","stack":"Error: …\\n    at send (/app/mail.js:12:11)"},"msg":"request errored"}\n'.repeat(
          12,
        ),
      ),
    ],
    variableMissing,
  ],
  [
    'Spring property',
    mailer,
    [
      appLog(
        'mailer',
        repeatedLog(
          "ERROR 1 --- [exec-3] o.a.c.c.C.[/]: Servlet.service() for servlet [dispatcherServlet] in context with path [] threw exception\njava.lang.IllegalStateException: Required property 'mail.endpoint' is not set\n\tat org.example.Mail.send(Mail.java:41)",
        ),
      ),
    ],
    variableMissing,
  ],
  [
    '.NET configuration path',
    mailer,
    [
      appLog(
        'mailer',
        "fail: Microsoft.AspNetCore.Server.Kestrel[13]\n      An unhandled exception was thrown by the application.\n      System.InvalidOperationException: Configuration value 'Mail:ApiKey' is missing.\n".repeat(
          12,
        ),
      ),
    ],
    variableMissing,
  ],
  [
    'Go logfmt',
    mailer,
    [
      appLog(
        'mailer',
        repeatedLog('').replaceAll(
          /(\S+) \n/g,
          'time=$1 level=error msg="send email" err="config: MAIL_BUCKET is required but not set"\n',
        ),
      ),
    ],
    variableMissing,
  ],
  [
    'Rust',
    mailer,
    [
      appLog(
        'mailer',
        repeatedLog('ERROR mailer::http: request failed error=environment variable not found: SENDER_KEY path=/send'),
      ),
    ],
    variableMissing,
  ],
  [
    'healthy: the variable is set',
    appWithService('mailer', { env: { SENDER_KEY: 'a' } }),
    [appLog('mailer', repeatedLog('ERROR Missing required environment variable SENDER_KEY'))],
    [],
  ],
  ['healthy: logged only once at startup', mailer, [appLog('mailer', 'ERROR SENDER_KEY is not set\nINFO ready\n')], []],
  [
    'healthy: the variable is optional',
    mailer,
    [appLog('mailer', repeatedLog('WARN SENTRY_DSN is not set, error reporting is disabled'))],
    [],
  ],
  [
    'a missing file fails all requests to a parameterized route',
    [...mailer, ...app('web', { env: { MAILER: 'http://mailer' } })],
    [
      appLog(
        'mailer',
        Array.from(
          { length: 12 },
          (_, index) =>
            `2026-03-03T09:${40 + index}:01Z ERROR open /forms/a.html: no such file or directory\n10.1.1.1 - - [03/Mar/2026:09:${40 + index}:01 +0000] "GET /emails/${index * 31}?x=1 HTTP/1.1" 500 157\n`,
        ).join(''),
      ),
    ],
    ['Deployment/mailer pod.file-missing'],
  ],
  [
    'healthy: only a small share of requests fails',
    mailer,
    [
      appLog(
        'mailer',
        Array.from(
          { length: 400 },
          (_, index) =>
            `10.1.1.1 - - [03/Mar/2026:09:59:01 +0000] "GET /emails/${index * 31} HTTP/1.1" ${index % 40 === 39 ? 500 : 200} 157\n${index % 40 === 39 ? 'ERROR open /forms/a.html: no such file or directory\n' : ''}`,
        ).join(''),
      ),
    ],
    [],
  ],
];
test.each(rows)('%s', (_, objects, reads, expected) => expect(diagnoseToSummaries(objects, reads)).toEqual(expected));

import { Aws, RemovalPolicy, Stack, Validations } from 'aws-cdk-lib';
import { CfnStage, WebSocketApi, WebSocketStage } from 'aws-cdk-lib/aws-apigatewayv2';
import { WebSocketLambdaIntegration } from 'aws-cdk-lib/aws-apigatewayv2-integrations';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import type { Functions } from '../lambda/functions.ts';

/** The stage name, which is also the URL path on the CloudFront distribution. */
export const webSocketStageName = 'live';

const routeKeys = ['$connect', '$disconnect', '$default'];

/**
 * The WebSocket API for the event stream. The functions need its endpoint, so create it first and call `addRoutes`
 * after they exist.
 */
export class EventStreamApi extends Construct {
  readonly api: WebSocketApi;

  constructor(scope: Construct, id: string) {
    super(scope, id);
    this.api = new WebSocketApi(this, 'WebSocket', {
      apiName: `${Stack.of(this).stackName}-websocket`,
      description: 'Mendgate event stream',
    });
  }

  /** Returns the connection management endpoint. In an override, `{api}` is replaced with the API ID. */
  endpoint(override: string | undefined): string {
    const { apiId } = this.api;
    if (override !== undefined) return override.replaceAll('{api}', apiId);
    return `https://${apiId}.execute-api.${Aws.REGION}.${Aws.URL_SUFFIX}/${webSocketStageName}`;
  }

  /** The ARN prefix for `execute-api:ManageConnections` permissions. */
  get stageArn(): string {
    return Stack.of(this).formatArn({
      service: 'execute-api',
      resource: this.api.apiId,
      resourceName: webSocketStageName,
    });
  }

  addRoutes(functions: Functions, accessLogs: boolean): void {
    for (const key of routeKeys) {
      // One integration per route: CDK grants the invoke permission only to the first route that binds an integration.
      const route = this.api.addRoute(key, {
        integration: new WebSocketLambdaIntegration('Handler', functions.get('websocket')),
      });
      Validations.of(route).acknowledge({
        id: 'AwsSolutions-APIG4',
        reason:
          'Browsers cannot set WebSocket headers. The function requires a single-use ticket that expires after one minute.',
      });
    }
    const stage = new WebSocketStage(this, 'Stage', {
      webSocketApi: this.api,
      stageName: webSocketStageName,
      autoDeploy: true,
      // Lets hundreds of clients reconnect within seconds. Throttled clients retry.
      throttle: { burstLimit: 100, rateLimit: 50 },
    });
    if (accessLogs) this.enableAccessLogs(stage);
    else
      Validations.of(stage).acknowledge({
        id: 'AwsSolutions-APIG1',
        reason: 'WebSocket logging requires an account-level role. If one exists, set -c mendgate:webSocketLogs=on.',
      });
  }

  private enableAccessLogs(stage: WebSocketStage): void {
    const logs = new LogGroup(this, 'Logs', {
      logGroupName: `/aws/vendedlogs/apigateway/${Stack.of(this).stackName}-websocket`,
      retention: RetentionDays.ONE_MONTH,
      removalPolicy: RemovalPolicy.DESTROY,
    });
    const cfnStage = stage.node.defaultChild;
    if (!(cfnStage instanceof CfnStage)) throw new Error('The WebSocket API has no stage');
    cfnStage.accessLogSettings = {
      destinationArn: logs.logGroupArn,
      // The URL and headers are omitted because the query string contains the ticket.
      format: JSON.stringify({
        requestId: '$context.requestId',
        at: '$context.requestTime',
        route: '$context.routeKey',
        event: '$context.eventType',
        connection: '$context.connectionId',
        status: '$context.status',
        from: '$context.identity.sourceIp',
        gatewayError: '$context.error.message',
      }),
    };
  }
}

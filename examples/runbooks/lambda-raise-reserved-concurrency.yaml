# yaml-language-server: $schema=../../docs/reference/runbook.schema.json
name: lambda-raise-reserved-concurrency
title: Double the reserved concurrency of a Lambda function
description: >-
  For a function that its own reservation throttles. A reservation of 0 is deliberate, so it is left alone.
risk: medium
match:
  alerts: ['*Lambda*Throttle*']
connection: ${{ params.connection }}
parameters:
  connection:
    description: The name of the aws connection
    # A CloudWatch alarm has no labels of your own, except for its tags.
    from: "'tag:connection' in alert.labels ? alert.labels['tag:connection'] : alert.labels.connection"
  function_name:
    description: The name of the function
    from: resource.name
    pattern: '[\w-]{1,64}'
steps:
  - id: limit
    name: Read the reservation
    aws:
      service: lambda
      operation: GetFunctionConcurrency
      input:
        FunctionName: ${{ params.function_name }}
    expect: result.json.?ReservedConcurrentExecutions.orValue(0) > 0
    outputs:
      before: result.json.ReservedConcurrentExecutions
  - name: Double it
    checkpoint: The reservation may protect a database. Check that it can take twice the load.
    aws:
      service: lambda
      operation: PutFunctionConcurrency
      input:
        FunctionName: ${{ params.function_name }}
        ReservedConcurrentExecutions: ${{ steps.limit.outputs.before * 2 }}
    idempotent: true
    rollback:
      aws:
        service: lambda
        operation: PutFunctionConcurrency
        input:
          FunctionName: ${{ params.function_name }}
          ReservedConcurrentExecutions: ${{ steps.limit.outputs.before }}
# This check cannot show that the throttling has ended, so it cannot confirm a recovery by itself.
verification:
  - name: The reservation is in effect
    aws:
      service: lambda
      operation: GetFunctionConcurrency
      input:
        FunctionName: ${{ params.function_name }}
    expect: result.json.ReservedConcurrentExecutions > steps.limit.outputs.before

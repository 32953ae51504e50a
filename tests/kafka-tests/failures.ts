/** The failures that belong to each reason in the manual's list of the tests that do not apply. */

/** The message of a failure, or a message that says nothing by itself with a line of its stack trace. */
type Failure = RegExp | { message: RegExp; at: string }

const IS_NULL = /expected: not <null>/
const NONE_FOUND = /expected: <1> but was: <0>/

/** The keys are the manual's headings. Lines and versions are those of the releases in `suite.ts`. */
export const FAILURES: Record<string, Failure[]> = {
  'They load Java plug-ins into a node': [
    /policies are not built/,
    /Java classes such as \S+ cannot be loaded/,
    /Invalid value \S+\.(RackAware|CustomStreamsTask)Assignor for configuration/,
    /The CustomQuotaCallback not triggered/,
    // The test looks for the metrics of its plug-in.
    /^needs BrokerServer\.metrics$/,
    // The test's metrics reporter has never been called.
    { message: IS_NULL, at: 'ClientTelemetryTest.java:93' },
    { message: IS_NULL, at: 'EndToEndClusterIdTest.java:133' },
  ],
  'They use Java objects of a node': [
    /^needs UnifiedLog\.\w+$/,
    /because "memoryPool" is null/,
    /ConnectionQuotas\.brokerMaxConnections should be \d+ but was 0/,
  ],
  'They name the logger of a Java class': [/Invalid broker logger\(s\): org\.apache\.kafka\./],
  'They read JMX metrics': [
    /metric not found|Unable to find metric/,
    /^needs BrokerServer\.metrics$/,
    { message: NONE_FOUND, at: 'BrokerMetricNamesTest.scala:45' },
    { message: NONE_FOUND, at: 'ProduceRequestTest.java:191' },
  ],
  'They expect unstable versions': [
    // Version 6 of InitProducerId.
    /InitProducerId\(22\): 0 to 6 .* but was: .* 0 to 5 /,
    /max version for API key 22\. ==> expected: <6> but was: <5>/,
    // The unstable metadata.version is 31 in Kafka 4.3, and 34 in Kafka 4.4.
    /default MetadataVersion .* expected: <31> but was: <30>/,
    /expected: <(.*versions 7-)34> but was: <\1(33)>/,
    /max_version_level:34\]> but was: .*max_version_level:33\]>/,
    { message: /expected: <34> but was: <33>/, at: 'AbstractApiVersionsRequestTest.scala:59' },
    ...[69, 108, 164, 257].map((line) => ({
      message: /expected: <true> but was: <false>/,
      at: `FeatureCommandTest.java:${line}`,
    })),
  ],
  'They expect a node to support only the feature levels of 4.3': [
    /min_version:7, max_version:31\].* but was: .*min_version:7, max_version:33\]/,
  ],
  'They need tiered storage': [/tiered storage is not built/],
  "They look up a node's configurations in the Java classes of 4.3, and also fail on Kafka 4.4": [
    /The ConfigKey of the config named '\S+' should not be null/,
  ],
}

export function fitsReason(reason: string, trace: string): boolean {
  const [message = ''] = trace.split('\n\tat ')
  return (FAILURES[reason] ?? []).some((failure) =>
    failure instanceof RegExp
      ? failure.test(message)
      : failure.message.test(message) && trace.includes(`(${failure.at})`),
  )
}

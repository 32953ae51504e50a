/*
 * librdkafka's mock cluster as a program of its own, with three brokers. It prints its addresses as
 * Samsa does. The mock has no CreateTopics, so the arguments name the topics:
 *
 *   librdkafka-mock [PARTITIONS TOPIC...]
 *   librdkafka-mock --version
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The library comes from the Python client, which has no headers. */
const char *rd_kafka_version_str(void);
void *rd_kafka_new(int type, void *conf, char *error, size_t error_size);
void *rd_kafka_mock_cluster_new(void *client, int brokers);
const char *rd_kafka_mock_cluster_bootstraps(const void *cluster);
int rd_kafka_mock_topic_create(void *cluster, const char *topic, int partitions, int replicas);
void rd_kafka_mock_group_initial_rebalance_delay_ms(void *cluster, int delay_ms);

enum { PRODUCER = 0, BROKERS = 3 };

static int fail(const char *why) {
  fprintf(stderr, "%s\n", why);
  return 1;
}

int main(int count, char **args) {
  if (count == 2 && strcmp(args[1], "--version") == 0) return puts(rd_kafka_version_str()) < 0;

  char error[512];
  void *client = rd_kafka_new(PRODUCER, NULL, error, sizeof error);
  if (client == NULL) return fail(error);
  void *cluster = rd_kafka_mock_cluster_new(client, BROKERS);
  if (cluster == NULL) return fail("the mock cluster did not start");
  /* By default, each new group waits three seconds for further members. */
  rd_kafka_mock_group_initial_rebalance_delay_ms(cluster, 0);
  for (int at = 2; at < count; at++) {
    if (rd_kafka_mock_topic_create(cluster, args[at], atoi(args[1]), BROKERS) != 0)
      return fail("a topic was not created");
  }
  printf("ready  bootstrap.servers=%s\n", rd_kafka_mock_cluster_bootstraps(cluster));
  fflush(stdout);
  return pause();
}

import java.io.*;
import java.nio.ByteBuffer;
import java.util.*;
import kafka.api.LeaderAndIsr;
import kafka.controller.*;
import kafka.coordinator.transaction.ZkProducerIdManager;
import kafka.zk.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.scram.internals.*;
import org.apache.kafka.common.security.token.delegation.*;
import org.apache.kafka.common.utils.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.security.PasswordEncoder;
import org.apache.kafka.security.authorizer.AclEntry;
import org.apache.zookeeper.client.ZKClientConfig;
import scala.Option;
import static scala.jdk.javaapi.CollectionConverters.asScala;

/** Runs the code of Kafka 3.9 on znodes: java Oracle.java SECRET. oracle.ts sends the commands. */
public final class Oracle {
    private static final List<String> NAMES = List.of("alice", "CN=a b,O=\"x\\y\"", "a+b*c%d/e~f!(g)'", "\u00fc\u4e16\ud83d\ude00", "<default>", "clients", "__proto__");
    private static final String PASSWORD = "p\u00e4ss, w:rd \ud83d\ude00";
    private static Password secret;

    private static PasswordEncoder encoder(String cipher, int keyLength, String keyFactory) {
        return PasswordEncoder.encrypting(secret, keyFactory, cipher, keyLength, 1024);
    }

    private static PasswordEncoder encoder() {
        return encoder("AES/CBC/PKCS5Padding", 128, null);
    }

    private static KafkaZkClient connect(String address) {
        return KafkaZkClient.apply(address, false, 120_000, 120_000, 100, Time.SYSTEM, "oracle", new ZKClientConfig(), "oracle", "oracle", true, false);
    }

    private static Properties properties(String... pairs) {
        Properties properties = new Properties();
        for (int at = 0; at < pairs.length; at += 2) properties.put(pairs[at], pairs[at + 1]);
        return properties;
    }

    private static scala.collection.immutable.List<Object> ids(Object... ids) {
        return asScala(List.of(ids)).toList();
    }

    private static void fillTopics(KafkaZkClient zk, AdminZkClient admin) {
        for (String topic : List.of("orders", "__proto__", "a.b-c_D", "x".repeat(249), "doomed")) {
            Map<Object, scala.collection.Seq<Object>> replicas = new HashMap<>();
            for (int index = 0; index < 12; index++) replicas.put(index, ids(1 + index % 3, 1 + (index + 1) % 3));
            Properties config = properties("retention.ms", "9223372036854775807", "cleanup.policy", "compact, delete",
                "message.format.version", "2.8-IV1", "leader.replication.throttled.replicas", "");
            admin.createTopicWithAssignment(topic, topic.length() > 6 ? new Properties() : config, asScala(replicas), false, true);
            // The last partition gets no state.
            Map<TopicPartition, LeaderIsrAndControllerEpoch> states = new HashMap<>();
            for (int index = 0; index < 11; index++) {
                var recovery = index == 2 ? LeaderRecoveryState.RECOVERING : LeaderRecoveryState.RECOVERED;
                var isr = index < 3 ? ids(1 + index % 3) : replicas.get(index).toList();
                var state = LeaderAndIsr.apply(index == 1 ? -1 : 1 + index % 3, index, isr, recovery, 0);
                states.put(new TopicPartition(topic, index), new LeaderIsrAndControllerEpoch(state, 1));
            }
            zk.createTopicPartitionStatesRaw(asScala(states), -1);
        }
        TopicPartition moving = new TopicPartition("orders", 3);
        var orders = zk.getReplicaAssignmentAndTopicIdForTopics(asScala(List.of("orders")).toSet()).head();
        var assignment = new HashMap<>(scala.jdk.javaapi.CollectionConverters.asJava(orders.assignment()));
        assignment.put(moving, assignment.get(moving).reassignTo(ids(3, 2)));
        zk.setTopicAssignment("orders", orders.topicId(), asScala(assignment), -1);
        zk.createPartitionReassignment(asScala(Map.<TopicPartition, scala.collection.Seq<Object>>of(moving, ids(3, 2))));
        for (int epoch = 0; epoch < 3; epoch++) {
            var state = LeaderAndIsr.apply(2, 7, ids(2, 1), LeaderRecoveryState.RECOVERED, epoch);
            zk.updateLeaderAndIsr(asScala(Map.of(moving, state)), 1, -1);
        }
        zk.createDeleteTopicPath("doomed");
        zk.setOrCreateEntityConfigs("topics", "long-gone", properties("retention.ms", "1"));
    }

    private static void fillConfigs(AdminZkClient admin) throws Exception {
        String password = encoder().encode(new Password(PASSWORD));
        admin.changeConfigs("brokers", "<default>", properties("log.retention.ms", "5", "log.message.downconversion.enable", "false"), false);
        admin.changeConfigs("brokers", "2", new Properties(), false);
        Properties ofBroker = properties("leader.replication.throttled.rate", "1000", "listener.name.out.ssl.keystore.location", "C:\\k\u00e9y");
        for (String name : "ssl.key.password ssl.keystore.password ssl.keystore.key ssl.keystore.certificate.chain ssl.truststore.password ssl.truststore.certificates plain.sasl.jaas.config".split(" ")) {
            ofBroker.put("listener.name.out." + name, password);
        }
        admin.changeConfigs("brokers", "1", ofBroker, false);
        List<String> entities = new ArrayList<>(List.of("<default>"));
        for (String name : NAMES) entities.add(Sanitizer.sanitize(name));
        for (String entity : entities) {
            Properties user = properties("producer_byte_rate", "9223372036854775807", "request_percentage", "1.25E-4", "controller_mutation_rate", "10.0");
            for (ScramMechanism scram : ScramMechanism.values()) {
                if (entity.equals("<default>")) continue;
                user.put(scram.mechanismName(), ScramCredentialUtils.credentialToString(new ScramFormatter(scram).generateCredential(PASSWORD, 4096)));
            }
            admin.changeConfigs("users", entity, user, false);
            admin.changeConfigs("clients", entity, properties("consumer_byte_rate", "1024"), false);
            for (String parent : List.of(entity, "only-a-parent")) {
                admin.changeConfigs("users", parent + "/clients/" + entity, properties("producer_byte_rate", "7"), true);
            }
        }
        for (String ip : List.of("<default>", "127.0.0.1", "::1")) admin.changeConfigs("ips", ip, properties("connection_creation_rate", "9"), false);
    }

    private static void fillSecurity(KafkaZkClient zk) {
        zk.createAclPaths();
        for (PatternType pattern : List.of(PatternType.LITERAL, PatternType.PREFIXED)) {
            for (ResourceType type : AclEntry.RESOURCE_TYPES) {
                Set<AclEntry> acls = new HashSet<>();
                for (AclOperation operation : AclEntry.ACL_OPERATIONS) {
                    int at = operation.code();
                    String host = List.of("*", "127.0.0.1", "0:0:0:0:0:0:0:1").get(at % 3);
                    var permission = at % 2 == 0 ? AclPermissionType.ALLOW : AclPermissionType.DENY;
                    acls.add(new AclEntry(new AccessControlEntry((at == 3 ? "Group:a:" : "User:") + NAMES.get(at % NAMES.size()), host, operation, permission)));
                }
                for (String name : List.of("*", "a b%41+\u00fc:c")) zk.createAclsForResourceIfNotExists(new ResourcePattern(type, name, pattern), asScala(acls).toSet());
            }
        }
        zk.createDelegationTokenPaths();
        List<KafkaPrincipal> users = NAMES.stream().map(name -> new KafkaPrincipal("User", name)).toList();
        for (int at = 0; at < 3; at++) {
            var info = new TokenInformation(Uuid.randomUuid().toString(), users.get(at), users.get(at * 2), users.subList(0, at * 3), 1_700_000_000_000L, at == 0 ? Long.MAX_VALUE : 4_200_000_000_000L, 4_100_000_000_000L);
            zk.setOrCreateDelegationToken(new DelegationToken(info, new byte[0]));
        }
    }

    private static void fill(KafkaZkClient zk) throws Exception {
        zk.createTopLevelPaths();
        zk.createOrGetClusterId("oracle-cluster-id-000A");
        AdminZkClient admin = new AdminZkClient(zk, Option.empty());
        fillTopics(zk, admin);
        fillConfigs(admin);
        fillSecurity(zk);
        for (int broker = 1; broker <= 2; broker++) new ZkProducerIdManager(broker, zk);
    }

    /** Prints each record as the metadata log would hold it. */
    private static void read(KafkaZkClient zk) {
        ZkMigrationClient.apply(zk, encoder()).readAllMetadata(batch -> batch.forEach(record -> {
            var cache = new ObjectSerializationCache();
            ByteBuffer bytes = ByteBuffer.allocate(MetadataRecordSerde.INSTANCE.recordSize(record, cache));
            MetadataRecordSerde.INSTANCE.write(record, cache, new ByteBufferAccessor(bytes));
            answer(HexFormat.of().formatHex(bytes.array()));
        }), broker -> {});
    }

    private static void answer(String text) {
        System.out.println("= " + text);
    }

    private static void run(String[] words) throws Exception {
        switch (words[0]) {
            case "fill" -> { try (KafkaZkClient zk = connect(words[1])) { fill(zk); } }
            case "read" -> { try (KafkaZkClient zk = connect(words[1])) { read(zk); } }
            case "encrypt" -> answer(encoder(words[1], Integer.parseInt(words[2]), words[3]).encode(new Password(PASSWORD)));
            case "decrypt" -> answer("" + encoder(words[1], 128, null).decode(words[2]).value().equals(PASSWORD));
            default -> throw new IllegalArgumentException(words[0]);
        }
    }

    public static void main(String[] args) throws Exception {
        secret = new Password(args[0]);
        var input = new BufferedReader(new InputStreamReader(System.in));
        int count = 0;
        for (String line; (line = input.readLine()) != null; System.out.println("done " + ++count)) {
            try {
                run(line.split(" "));
            } catch (Exception error) {
                System.out.println("failed: " + error);
                error.printStackTrace(System.out);
            }
        }
    }
}

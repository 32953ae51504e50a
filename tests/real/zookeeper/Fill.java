import java.util.*;
import org.apache.kafka.common.Uuid;
import org.apache.zookeeper.*;

/**
 * Writes the znodes of three brokers and their topics: java Fill.java ADDRESS CLUSTER_ID PARTITIONS
 * It prints `filled`, and `claimed` when a controller has taken over. It stays, as its brokers do.
 */
public final class Fill {
    private static final int PER_TOPIC = 100;

    private static Op create(String path, String json) {
        byte[] data = json.isEmpty() ? null : json.replace('\'', '"').getBytes();
        boolean isBroker = path.startsWith("/brokers/ids/");
        return Op.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, isBroker ? CreateMode.EPHEMERAL : CreateMode.PERSISTENT);
    }

    private static List<Op> topic(String name, int count) {
        String path = "/brokers/topics/" + name;
        StringJoiner assignment = new StringJoiner(",");
        List<Op> ops = new ArrayList<>(List.of(create(path + "/partitions", "")));
        for (int index = 0; index < count; index++) {
            List<Integer> replicas = List.of(1 + index % 3, 1 + (index + 1) % 3, 1 + (index + 2) % 3);
            assignment.add("'" + index + "':" + replicas);
            ops.add(create(path + "/partitions/" + index, ""));
            ops.add(create(path + "/partitions/" + index + "/state",
                "{'version':1,'controller_epoch':1,'leader_epoch':0,'leader':" + replicas.get(0) + ",'isr':" + replicas + "}"));
        }
        ops.add(0, create(path, "{'version':3,'topic_id':'" + Uuid.randomUuid() + "','partitions':{" + assignment
            + "},'adding_replicas':{},'removing_replicas':{}}"));
        ops.add(create("/config/topics/" + name, "{'version':1,'config':{'retention.ms':'86400000'}}"));
        return ops;
    }

    public static void main(String[] args) throws Exception {
        ZooKeeper zk = new ZooKeeper(args[0], 120_000, event -> {});
        List<Op> ops = new ArrayList<>();
        for (String path : ("cluster brokers brokers/ids brokers/topics admin admin/delete_topics config config/topics "
            + "config/brokers config/users config/clients config/ips config/changes").split(" ")) ops.add(create("/" + path, ""));
        ops.add(create("/cluster/id", "{'version':'1','id':'" + args[1] + "'}"));
        ops.add(create("/controller_epoch", "1"));
        ops.add(create("/latest_producer_id_block", "{'version':1,'broker':1,'block_start':'0','block_end':'999'}"));
        for (int id = 1; id <= 3; id++) {
            ops.add(create("/brokers/ids/" + id, "{'version':5,'features':{},'endpoints':['PLAINTEXT://127.0.0.1:1'],"
                + "'listener_security_protocol_map':{'PLAINTEXT':'PLAINTEXT'},'host':'127.0.0.1','port':1,'jmx_port':-1,'timestamp':'0'}"));
        }
        zk.multi(ops);
        for (int left = Integer.parseInt(args[2]); left > 0; left -= PER_TOPIC) zk.multi(topic("topic-" + left, Math.min(left, PER_TOPIC)));
        System.out.println("filled");
        while (zk.exists("/controller", false) == null) Thread.sleep(20);
        System.out.println("claimed");
        System.in.readAllBytes();
    }
}

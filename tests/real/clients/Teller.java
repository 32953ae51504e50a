import java.util.Properties;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Moves money like teller.py, with the same arguments and output, but with Kafka's own client. That one
 * uses transaction.version 2, and begins the next transaction while the last one gets its markers:
 * java -cp LIBS Teller.java BOOTSTRAP TOPIC PARTITIONS TRANSACTIONAL_ID FIRST
 */
public final class Teller {
    private final String topic;
    private final int partitions;
    private final String name;
    private final Random amounts;
    private final KafkaProducer<String, String> producer;

    private Teller(String[] args) {
        topic = args[1];
        partitions = Integer.parseInt(args[2]);
        name = args[3];
        amounts = new Random(Long.parseLong(args[4]));
        Properties config = new Properties();
        config.put("bootstrap.servers", args[0]);
        config.put("transactional.id", name);
        config.put("transaction.timeout.ms", 30_000);
        config.put("linger.ms", 0);
        config.put("max.block.ms", 5_000);
        producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        patiently(producer::initTransactions);
    }

    public static void main(String[] args) throws Exception {
        Teller teller = new Teller(args);
        int transfer = Integer.parseInt(args[4]);
        // Standard input stays empty until the teller has to finish.
        Thread closed = new Thread(() -> {
            try {
                while (System.in.read() != -1) { }
            } catch (java.io.IOException end) { }
        });
        closed.setDaemon(true);
        closed.start();
        for (; closed.isAlive(); transfer++) {
            System.out.println("{\"n\": " + transfer + ", \"done\": \"" + teller.move(transfer) + "\"}");
        }
        System.out.println("{\"next\": " + transfer + "}");
        teller.producer.close();
    }

    /** After a timeout, the same step may be repeated. */
    private static void patiently(Runnable step) {
        while (true) {
            try {
                step.run();
                return;
            } catch (TimeoutException again) { }
        }
    }

    /** Returns how the transfer ended. */
    private String move(int transfer) {
        int source = amounts.nextInt(4 * partitions);
        int target = (source + 1 + amounts.nextInt(4 * partitions - 1)) % (4 * partitions);
        int amount = 1 + amounts.nextInt(100);
        producer.beginTransaction();
        try {
            send(transfer, source, -amount);
            if (amounts.nextBoolean()) producer.flush();
            send(transfer, target, amount);
            // The client's sender looks for open batches, and then for an EndTxn request. If it is preempted
            // between the two, the last batch lands in the next transaction, on Kafka's brokers too.
            producer.flush();
            if (transfer % 5 != 4) {
                patiently(producer::commitTransaction);
                return "commit";
            }
        } catch (KafkaException failure) {
            System.err.println("transfer " + transfer + " is aborted: " + failure);
        }
        patiently(producer::abortTransaction);
        return "abort";
    }

    private void send(int transfer, int account, int change) {
        String value = transfer + " " + account + " " + change;
        producer.send(new ProducerRecord<>(topic, account % partitions, name, value));
    }
}

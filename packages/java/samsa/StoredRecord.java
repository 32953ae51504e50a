package samsa;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.*;

/** A record of a topic. A missing key and the value of a tombstone are null. Texts are read as UTF-8. */
public final class StoredRecord {
    private final Map<String, Object> fields;

    StoredRecord(Map<String, Object> fields) {
        this.fields = fields;
    }

    public int partition() { return (int) number("partition"); }
    public long offset() { return number("offset"); }
    public Instant timestamp() { return Instant.ofEpochMilli(number("timestamp")); }
    public String key() { return text(keyBytes()); }
    public String value() { return text(valueBytes()); }
    public byte[] keyBytes() { return bytes("key"); }
    public byte[] valueBytes() { return bytes("value"); }

    /** Returns the fields of a value that is a JSON object or has a schema. A number is a Long or a BigDecimal. */
    public Map<String, Object> json() {
        if (fields.containsKey("valueError")) throw new IllegalStateException((String) fields.get("valueError"));
        return Json.object(fields.containsKey("valueJson") ? fields.get("valueJson") : Json.parse("" + value()));
    }

    /** Returns the last value of this header, or null. */
    public String header(String name) {
        List<byte[]> values = headers().get(name);
        return values == null ? null : text(values.getLast());
    }

    public Map<String, List<byte[]>> headers() {
        Map<String, List<byte[]>> headers = new LinkedHashMap<>();
        for (String field : List.of("headers", "headersBase64")) {
            Json.object(fields.getOrDefault(field, Map.of())).forEach((name, given) -> {
                for (Object value : given instanceof List<?> list ? list : Collections.singleton(given)) {
                    headers.computeIfAbsent(name, absent -> new ArrayList<>()).add(decode(field, value));
                }
            });
        }
        return headers;
    }

    @Override
    public String toString() {
        return fields.toString();
    }

    private long number(String name) {
        return ((Number) fields.get(name)).longValue();
    }

    private byte[] bytes(String name) {
        String field = fields.containsKey(name) ? name : name + "Base64";
        return decode(field, fields.get(field));
    }

    private static byte[] decode(String field, Object value) {
        if (value == null) return null;
        byte[] bytes = value.toString().getBytes(UTF_8);
        return field.endsWith("Base64") ? Base64.getDecoder().decode(bytes) : bytes;
    }

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, UTF_8);
    }
}

package io.garboard.proxy.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;

/**
 * Writes messages in JSON as etcd does: with proto field names, without unset fields, and with 64-bit integers as
 * strings.
 *
 * <p>A response may be a server-side type ({@code io.garboard.etcd.wire}), which holds stored messages as bytes. They
 * are decoded one at a time as they are written, so that a large response is not in memory twice.
 *
 * <p>Source: protobuf's "JSON Mapping".
 */
public final class JsonEncoder {

    private JsonEncoder() {}

    /** Returns the message as a JSON string. Meant for small responses outside the gateway. */
    public static String text(Message message) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            write(message, message.getDescriptorForType(), json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** Writes the message as a JSON object of {@code type}, with which it must be wire-compatible. */
    static void write(Message message, Descriptor type, JsonGenerator json) throws IOException {
        json.writeStartObject();
        writeFields(message, type, json);
        json.writeEndObject();
    }

    /** Writes the message's fields as those of {@code type}, without the enclosing braces. */
    static void writeFields(Message message, Descriptor type, JsonGenerator json) throws IOException {
        for (Map.Entry<FieldDescriptor, Object> set : message.getAllFields().entrySet()) {
            FieldDescriptor field = type.findFieldByNumber(set.getKey().getNumber());
            json.writeFieldName(field.getName());
            if (field.isRepeated()) {
                json.writeStartArray();
                for (Object element : (List<?>) set.getValue()) {
                    writeValue(element, field, json);
                }
                json.writeEndArray();
            } else {
                writeValue(set.getValue(), field, json);
            }
        }
    }

    private static void writeValue(Object value, FieldDescriptor field, JsonGenerator json) throws IOException {
        switch (field.getType()) {
            case MESSAGE -> write(message(value, field), field.getMessageType(), json);
            case ENUM -> writeEnum((EnumValueDescriptor) value, json);
            case BOOL -> json.writeBoolean((Boolean) value);
            case STRING -> json.writeString((String) value);
            case BYTES -> json.writeBinary(((ByteString) value).toByteArray());
            case INT64 -> json.writeString(Long.toString((Long) value));
            case UINT64 -> json.writeString(Long.toUnsignedString((Long) value));
            case UINT32 -> json.writeNumber(Integer.toUnsignedLong((Integer) value));
            default -> throw new IllegalStateException("no response has such a field: " + field);
        }
    }

    private static Message message(Object value, FieldDescriptor field) throws IOException {
        return value instanceof ByteString stored
                ? DynamicMessage.parseFrom(field.getMessageType(), stored)
                : (Message) value;
    }

    private static void writeEnum(EnumValueDescriptor value, JsonGenerator json) throws IOException {
        if (value.getIndex() < 0) {
            // An unknown enum value has no name, so write its number.
            json.writeNumber(value.getNumber());
        } else {
            json.writeString(value.getName());
        }
    }
}

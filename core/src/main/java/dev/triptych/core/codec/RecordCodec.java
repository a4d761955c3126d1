package dev.triptych.core.codec;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Bytes of messages that are records: their components in order, little-endian.
 *
 * <ul>
 *   <li>numbers and booleans as they are, an enum as one byte, a string as its length and UTF-8;
 *   <li>arrays of numbers and lists as a count and their elements;
 *   <li>a record as its components; a sealed interface as one byte, the place of the record among
 *       the permitted ones, and that record;
 *   <li>what may be null ({@link Nullable}) after one byte that says whether it is there;
 *   <li>other types as their {@link MessagePart}s say.
 * </ul>
 *
 * <p>Both sides have to run the same version of the records. No count is believed before the bytes
 * for it are there, so that a damaged message cannot take memory. Immutable and thread-safe.
 *
 * @param <T> a record or a sealed interface of records
 */
public final class RecordCodec<T> {
  private final String name;
  private final MessagePart<T> part;

  private RecordCodec(String name, MessagePart<T> part) {
    this.name = name;
    this.part = part;
  }

  /**
   * The codec of a record or a sealed interface; make it once and keep it.
   *
   * @param parts how types are written that are none of the above
   * @throws IllegalArgumentException naming a component that cannot be written
   */
  public static <T> RecordCodec<T> of(Class<T> type, Map<Class<?>, MessagePart<?>> parts) {
    return new RecordCodec<>(type.getSimpleName(), new Parts(parts).of(type, type, type));
  }

  /** The codec of a record or a sealed interface; make it once and keep it. */
  public static <T> RecordCodec<T> of(Class<T> type) {
    return of(type, Map.of());
  }

  /** How a type is written that is no record, but can be made one and back. */
  public <U> MessagePart<U> as(Function<U, T> toRecord, Function<T, U> fromRecord) {
    return Parts.part(
        value -> part.length(toRecord.apply(value)),
        (value, out) -> part.write(toRecord.apply(value), out),
        in -> fromRecord.apply(part.read(in)));
  }

  /** Bytes of {@link #encode}. */
  public long length(T message) {
    return part.length(message);
  }

  /**
   * The message as bytes, ready to send.
   *
   * @throws ArithmeticException if these are more than an array holds
   */
  public ByteBuffer encode(T message) {
    ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(part.length(message)));
    part.write(message, out.order(ByteOrder.LITTLE_ENDIAN));
    return out.flip();
  }

  /**
   * The message in the remaining bytes, all of them; nothing refers to the buffer afterwards.
   *
   * @throws IllegalArgumentException if the bytes are no such message
   */
  public T decode(ByteBuffer bytes) {
    ByteBuffer in = bytes.slice().order(ByteOrder.LITTLE_ENDIAN);
    T message;
    try {
      message = part.read(in);
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException(name + ": the message ends too early", e);
    }
    if (in.hasRemaining()) {
      throw new IllegalArgumentException(name + ": " + in.remaining() + " bytes too many");
    }
    return message;
  }

  /**
   * Reads a count and checks that the bytes for so many items are there.
   *
   * @throws IllegalArgumentException if they are not
   */
  public static int readCount(ByteBuffer in, long bytesPerItem) {
    int count = in.getInt();
    if (count < 0 || count * bytesPerItem > in.remaining()) {
      throw new IllegalArgumentException(
          count + " items announced, " + in.remaining() + " bytes left");
    }
    return count;
  }

  /**
   * Reads the place of an enum's constant.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static <E> E readEnum(ByteBuffer in, E[] constants) {
    return constants[Parts.index(in, constants.length)];
  }

  /** Finds the parts of types, each once. */
  private static final class Parts {
    private static final int SMALLEST_ITEM = 1;

    private final Map<Class<?>, MessagePart<?>> known = new HashMap<>();

    Parts(Map<Class<?>, MessagePart<?>> given) {
      add(byte.class, value -> 1, (value, out) -> out.put(value), ByteBuffer::get);
      add(int.class, value -> 4, (value, out) -> out.putInt(value), ByteBuffer::getInt);
      add(long.class, value -> 8, (value, out) -> out.putLong(value), ByteBuffer::getLong);
      add(double.class, value -> 8, (value, out) -> out.putDouble(value), ByteBuffer::getDouble);
      add(
          boolean.class,
          value -> 1,
          (value, out) -> out.put((byte) (value ? 1 : 0)),
          in -> in.get() != 0);
      add(Integer.class, value -> 4, (value, out) -> out.putInt(value), ByteBuffer::getInt);
      add(Long.class, value -> 8, (value, out) -> out.putLong(value), ByteBuffer::getLong);
      add(Double.class, value -> 8, (value, out) -> out.putDouble(value), ByteBuffer::getDouble);
      addArray(byte[].class, 1, (v, out) -> out.put(v), (v, in) -> in.get(v));
      addArray(
          int[].class, 4, (v, out) -> out.asIntBuffer().put(v), (v, in) -> in.asIntBuffer().get(v));
      addArray(
          long[].class,
          8,
          (v, out) -> out.asLongBuffer().put(v),
          (v, in) -> in.asLongBuffer().get(v));
      addArray(
          float[].class,
          4,
          (v, out) -> out.asFloatBuffer().put(v),
          (v, in) -> in.asFloatBuffer().get(v));
      addArray(
          double[].class,
          8,
          (v, out) -> out.asDoubleBuffer().put(v),
          (v, in) -> in.asDoubleBuffer().get(v));
      MessagePart<byte[]> bytes = of(byte[].class, byte[].class, byte[].class);
      add(
          String.class,
          text -> bytes.length(text.getBytes(StandardCharsets.UTF_8)),
          (text, out) -> bytes.write(text.getBytes(StandardCharsets.UTF_8), out),
          in -> new String(bytes.read(in), StandardCharsets.UTF_8));
      known.putAll(given);
    }

    private <T> void add(
        Class<T> type,
        ToLongFunction<T> length,
        BiConsumer<T, ByteBuffer> write,
        Function<ByteBuffer, T> read) {
      known.put(type, part(length, write, read));
    }

    /**
     * A count, then so many numbers.
     *
     * @param write puts all of them into a buffer
     * @param read fills an array from a buffer
     */
    private <T> void addArray(
        Class<T> type,
        int bytesPerNumber,
        BiConsumer<T, ByteBuffer> write,
        BiConsumer<T, ByteBuffer> read) {
      add(
          type,
          values -> 4 + (long) bytesPerNumber * Array.getLength(values),
          (values, out) -> {
            int count = Array.getLength(values);
            write.accept(values, next(out.putInt(count), count * bytesPerNumber));
          },
          in -> {
            int count = readCount(in, bytesPerNumber);
            T values = type.cast(Array.newInstance(type.getComponentType(), count));
            read.accept(values, next(in, count * bytesPerNumber));
            return values;
          });
    }

    /** The next bytes of a buffer, which goes on behind them. */
    private static ByteBuffer next(ByteBuffer buffer, int length) {
      ByteBuffer next = buffer.slice(buffer.position(), length).order(buffer.order());
      buffer.position(buffer.position() + length);
      return next;
    }

    private static <T> MessagePart<T> part(
        ToLongFunction<T> length, BiConsumer<T, ByteBuffer> write, Function<ByteBuffer, T> read) {
      return new MessagePart<>() {
        @Override
        public long length(T value) {
          return length.applyAsLong(value);
        }

        @Override
        public void write(T value, ByteBuffer out) {
          write.accept(value, out);
        }

        @Override
        public T read(ByteBuffer in) {
          return read.apply(in);
        }
      };
    }

    /** The part of a type as it stands at {@code place}, a component or the type itself. */
    @SuppressWarnings("unchecked")
    <T> MessagePart<T> of(Class<T> type, Type declared, AnnotatedElement place) {
      MessagePart<T> part = (MessagePart<T>) known.get(type);
      if (part == null && type == List.class && declared instanceof ParameterizedType list) {
        Class<?> element = rawClass(list.getActualTypeArguments()[0]);
        return (MessagePart<T>) listOf(of(element, element, place));
      }
      if (part == null) {
        part = found(type, place);
        known.put(type, part);
      }
      return part;
    }

    private <T> MessagePart<T> found(Class<T> type, AnnotatedElement place) {
      if (type.isEnum()) {
        return oneOf(type.getEnumConstants());
      }
      if (type.isRecord()) {
        return record(type);
      }
      if (type.isSealed()) {
        return anyOf(records(type));
      }
      throw new IllegalArgumentException(place + " cannot be part of a message");
    }

    /** The records that a sealed interface permits, also through others, in their order. */
    private static List<Class<?>> records(Class<?> type) {
      return Arrays.stream(type.getPermittedSubclasses())
          .flatMap(
              permitted ->
                  permitted.isSealed() ? records(permitted).stream() : Stream.of(permitted))
          .toList();
    }

    private static Class<?> rawClass(Type type) {
      return (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    }

    private static <T> MessagePart<T> oneOf(T[] constants) {
      return part(
          value -> 1,
          (value, out) -> out.put((byte) ((Enum<?>) value).ordinal()),
          in -> constants[index(in, constants.length)]);
    }

    @SuppressWarnings("unchecked")
    private <T> MessagePart<T> anyOf(List<? extends Class<?>> types) {
      List<MessagePart<T>> parts = new ArrayList<>();
      types.forEach(type -> parts.add((MessagePart<T>) of(type, type, type)));
      return part(
          value -> 1 + parts.get(types.indexOf(value.getClass())).length(value),
          (value, out) -> {
            int place = types.indexOf(value.getClass());
            parts.get(place).write(value, out.put((byte) place));
          },
          in -> parts.get(index(in, parts.size())).read(in));
    }

    private static int index(ByteBuffer in, int numChoices) {
      int index = in.get();
      if (index < 0 || index >= numChoices) {
        throw new IllegalArgumentException("unknown kind " + index + " of " + numChoices);
      }
      return index;
    }

    private static <E> MessagePart<List<E>> listOf(MessagePart<E> element) {
      return part(
          values -> 4 + values.stream().mapToLong(element::length).sum(),
          (values, out) -> {
            out.putInt(values.size());
            values.forEach(value -> element.write(value, out));
          },
          in -> {
            int count = readCount(in, SMALLEST_ITEM);
            List<E> values = new ArrayList<>();
            for (int k = 0; k < count; k++) {
              values.add(element.read(in));
            }
            return List.copyOf(values);
          });
    }

    private static <T> MessagePart<@Nullable T> orNull(MessagePart<T> part) {
      return part(
          value -> value == null ? 1 : 1 + part.length(value),
          (value, out) -> {
            out.put((byte) (value == null ? 0 : 1));
            if (value != null) {
              part.write(value, out);
            }
          },
          in -> in.get() == 0 ? null : part.read(in));
    }

    private <T> MessagePart<T> record(Class<T> type) {
      RecordComponent[] components = type.getRecordComponents();
      MethodHandle[] getters = new MethodHandle[components.length];
      List<MessagePart<Object>> parts = new ArrayList<>();
      MethodHandle constructor;
      try {
        Class<?>[] types =
            Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        Constructor<T> canonical = type.getDeclaredConstructor(types);
        canonical.setAccessible(true);
        constructor =
            MethodHandles.lookup()
                .unreflectConstructor(canonical)
                .asSpreader(Object[].class, types.length);
        for (int k = 0; k < components.length; k++) {
          components[k].getAccessor().setAccessible(true);
          getters[k] = MethodHandles.lookup().unreflect(components[k].getAccessor());
          parts.add(partOf(components[k]));
        }
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException(type + " cannot be part of a message", e);
      }
      return part(
          value -> {
            long length = 0;
            for (int k = 0; k < getters.length; k++) {
              length += parts.get(k).length(component(getters[k], value));
            }
            return length;
          },
          (value, out) -> {
            for (int k = 0; k < getters.length; k++) {
              parts.get(k).write(component(getters[k], value), out);
            }
          },
          in -> {
            Object[] values = new Object[getters.length];
            for (int k = 0; k < values.length; k++) {
              values[k] = parts.get(k).read(in);
            }
            return type.cast(call(() -> constructor.invoke(values)));
          });
    }

    @SuppressWarnings("unchecked")
    private MessagePart<Object> partOf(RecordComponent component) {
      MessagePart<Object> part =
          (MessagePart<Object>) of(component.getType(), component.getGenericType(), component);
      boolean maybeNull = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
      return maybeNull ? orNull(part) : part;
    }

    private static Object component(MethodHandle getter, Object message) {
      return call(() -> getter.invoke(message));
    }

    private static Object call(Invocation invocation) {
      try {
        return invocation.invoke();
      } catch (RuntimeException | Error e) {
        throw e;
      } catch (Throwable e) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
    }

    private interface Invocation {
      Object invoke() throws Throwable;
    }
  }

  /**
   * The bytes of one type of value in a message. Buffers are little-endian. Thread-safe.
   *
   * @param <T> the type
   */
  public interface MessagePart<T> {
    /** Bytes that {@link #write} writes. */
    long length(T value);

    /** Writes exactly {@link #length} bytes. */
    void write(T value, ByteBuffer out);

    /**
     * Reads a value. Counts have to be checked against the bytes that are there before anything is
     * allocated for them, see {@link RecordCodec#readCount}.
     *
     * @throws IllegalArgumentException if the bytes are no such value
     */
    T read(ByteBuffer in);
  }
}

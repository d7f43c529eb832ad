-- pg_dumpall of the PostgreSQL 15 server that belongs to 54e7fb5.jsonl. Each database has a table `marker` with its own name as
-- the one row. All passwords are made up. Load it as `postgres` into a server that has the role platform_admin.

--
-- PostgreSQL database cluster dump
--


SET default_transaction_read_only = off;

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;

--
-- Roles
--

CREATE ROLE _midway;
ALTER ROLE _midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:wMhXMdXixlaj2vjpiQd5pg==$gHUB3/ZYojaG+ZrXyjWHAH5a+GwnTAc8QoFcqbRSR6w=:ScDo9839AIA+o10EaDxnU+FsOtuLqBzXZE0rFOuDcCY=';
COMMENT ON ROLE _midway IS 'covenant:586c499c-3f52-4eff-83bc-7c0c3a7d5bc3';
CREATE ROLE _once;
ALTER ROLE _once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:+sdOGg+mwDF3Vs7elRdkwg==$wwz82CvQLc7eiAZUK/c83As0L+wdLLFz7kukc5nyF9U=:06UkzTDFgbBbFurWk6eIt/taJqyXvXz+BptA6cQx2ew=';
COMMENT ON ROLE _once IS 'covenant:603a89b2-9ea1-487c-a1f4-e73fab41fd92';
CREATE ROLE _released;
ALTER ROLE _released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:aMC6dYLoxw8fRvcuji5ieQ==$dTkZiBJRf4vJGLVlW8J0/V+IXbrLUvBBKKExYNDMqic=:nEUjHt730m2kOwUVIoCfRfOjfXYpwxKisdzF/I2YVj4=';
COMMENT ON ROLE _released IS 'covenant:13bb7d3d-898c-41ec-860a-5b8f1e4c838f';
CREATE ROLE _revoked;
ALTER ROLE _revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _revoked IS 'covenant:5535282a-1fbe-442b-adc0-827944c1881a';
CREATE ROLE _twice;
ALTER ROLE _twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _twice IS 'covenant:97f186a2-d12f-4363-b39d-94df6e3bd511';
CREATE ROLE midway;
ALTER ROLE midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:/W6bsHeC9eZksuNbfG/S/g==$9kf3tj7cCJVzKHlzX2xaErd+EuYdZDbcYqY1ADSEQGM=:j5YoNFHJFdkuE6bXMlYCKLKvicmfq1NfArsJUaawRLQ=';
COMMENT ON ROLE midway IS 'covenant:586c499c-3f52-4eff-83bc-7c0c3a7d5bc3';
CREATE ROLE once;
ALTER ROLE once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE once IS 'covenant:603a89b2-9ea1-487c-a1f4-e73fab41fd92';
CREATE ROLE plain;
ALTER ROLE plain WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:8Kmr9hbXT5uK5A9Sq7Aekg==$/cTi8QQdJ7L5ai+vUJiR01UpCLwfg04fIChPsYA9Om4=:koZdc02abBpYVIIvg5+GnM1o9lXQ+5+m3b6uIYKMhiE=';
COMMENT ON ROLE plain IS 'covenant:81c10d90-c893-4844-ae60-807049d345b1';
CREATE ROLE released;
ALTER ROLE released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE released IS 'covenant:13bb7d3d-898c-41ec-860a-5b8f1e4c838f';
CREATE ROLE revoked;
ALTER ROLE revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:7HpJlQYGyka7rPNTfnY3oQ==$zHcy16vaJD8MX9PzB9GbBjxWeEdyRf4UOh8uOg5D6Wg=:0MY9NM4DtAw/1YlNEF+DzqS378i1zm1y8fymvcMtuW0=';
COMMENT ON ROLE revoked IS 'covenant:5535282a-1fbe-442b-adc0-827944c1881a';
CREATE ROLE twice;
ALTER ROLE twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:VgLrT0A18vnlR1Inne4QAw==$GkM/PscOuSW6PYiJJRCe+ksO01CI/PIYdzCi36yCYic=:W28oRjLQuyOG7muh88RuRTqClxFMXr9lVujEDM1t6LM=';
COMMENT ON ROLE twice IS 'covenant:97f186a2-d12f-4363-b39d-94df6e3bd511';

--
-- User Configurations
--

--
-- User Config "_midway"
--

ALTER ROLE _midway SET role TO 'midway';

--
-- User Config "_once"
--

ALTER ROLE _once SET role TO 'once';

--
-- User Config "_released"
--

ALTER ROLE _released SET role TO 'released';

--
-- User Config "_revoked"
--

ALTER ROLE _revoked SET role TO 'revoked';

--
-- User Config "_twice"
--

ALTER ROLE _twice SET role TO 'twice';


--
-- Role memberships
--

GRANT _midway TO platform_admin WITH ADMIN OPTION;
GRANT _once TO platform_admin WITH ADMIN OPTION;
GRANT _released TO platform_admin WITH ADMIN OPTION;
GRANT _revoked TO platform_admin WITH ADMIN OPTION;
GRANT _twice TO platform_admin WITH ADMIN OPTION;
GRANT midway TO _midway;
GRANT midway TO platform_admin WITH ADMIN OPTION;
GRANT once TO _once;
GRANT once TO platform_admin WITH ADMIN OPTION;
GRANT plain TO platform_admin WITH ADMIN OPTION;
GRANT released TO _released;
GRANT released TO platform_admin WITH ADMIN OPTION;
GRANT revoked TO _revoked;
GRANT revoked TO platform_admin WITH ADMIN OPTION;
GRANT twice TO _twice;
GRANT twice TO platform_admin WITH ADMIN OPTION;







--
-- Databases
--

--
-- Database "template1" dump
--

\connect template1

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "midway" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: midway; Type: DATABASE; Schema: -; Owner: midway
--

CREATE DATABASE midway WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE midway OWNER TO midway;

\connect midway

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: midway
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO midway;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: midway
--

COPY public.marker (t) FROM stdin;
midway
\.


--
-- Name: DATABASE midway; Type: ACL; Schema: -; Owner: midway
--

REVOKE CONNECT,TEMPORARY ON DATABASE midway FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "once" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: once; Type: DATABASE; Schema: -; Owner: once
--

CREATE DATABASE once WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE once OWNER TO once;

\connect once

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: once
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO once;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: once
--

COPY public.marker (t) FROM stdin;
once
\.


--
-- Name: DATABASE once; Type: ACL; Schema: -; Owner: once
--

REVOKE CONNECT,TEMPORARY ON DATABASE once FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "plain" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: plain; Type: DATABASE; Schema: -; Owner: plain
--

CREATE DATABASE plain WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE plain OWNER TO plain;

\connect plain

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: plain
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO plain;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: plain
--

COPY public.marker (t) FROM stdin;
plain
\.


--
-- Name: DATABASE plain; Type: ACL; Schema: -; Owner: plain
--

REVOKE CONNECT,TEMPORARY ON DATABASE plain FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "postgres" dump
--

\connect postgres

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "released" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: released; Type: DATABASE; Schema: -; Owner: released
--

CREATE DATABASE released WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE released OWNER TO released;

\connect released

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: released
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO released;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: released
--

COPY public.marker (t) FROM stdin;
released
\.


--
-- Name: DATABASE released; Type: ACL; Schema: -; Owner: released
--

REVOKE CONNECT,TEMPORARY ON DATABASE released FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "revoked" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: revoked; Type: DATABASE; Schema: -; Owner: revoked
--

CREATE DATABASE revoked WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE revoked OWNER TO revoked;

\connect revoked

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: revoked
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO revoked;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: revoked
--

COPY public.marker (t) FROM stdin;
revoked
\.


--
-- Name: DATABASE revoked; Type: ACL; Schema: -; Owner: revoked
--

REVOKE CONNECT,TEMPORARY ON DATABASE revoked FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "twice" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: twice; Type: DATABASE; Schema: -; Owner: twice
--

CREATE DATABASE twice WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE twice OWNER TO twice;

\connect twice

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: twice
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO twice;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: twice
--

COPY public.marker (t) FROM stdin;
twice
\.


--
-- Name: DATABASE twice; Type: ACL; Schema: -; Owner: twice
--

REVOKE CONNECT,TEMPORARY ON DATABASE twice FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- PostgreSQL database cluster dump complete
--

